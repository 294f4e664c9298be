using System.Numerics;
using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Wakes the first waiter of each queue that has room, after a lost wake-up, a restore, or a raised or removed limit. While there is nothing to do, a pass is one
/// read whatever the queues' lengths, and one for the limits if any run waits. Any number of hosts can run it.
/// </summary>
internal sealed partial class QueueSweep(IUnitOfWorkFactory units, EnvelopeFactory envelopes, TimeProvider time, ILogger<QueueSweep> logger)
    : PeriodicService(Every, time)
{
    private const int MostPassesBetweenWakeUps = 64;
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);

    /// <summary>For each run that is due, the consecutive passes that have found it so.</summary>
    private Dictionary<Guid, int> due = [];

    protected override Task PassAsync(CancellationToken cancellationToken) => SweepAsync(cancellationToken);

    protected override void OnFailure(Exception error, bool isRepeated)
    {
        // Other services report an unavailable or unmigrated database.
        if (!isRepeated && !Outage.Is(error) && DatabaseSetup.FaultOf(error) is null)
            LogFailed(error);
    }

    /// <summary>Makes one pass.</summary>
    public async Task SweepAsync(CancellationToken cancellationToken)
    {
        var heads = await units.QueryAsync(
            QueueStore.Heads,
            row => (Waiter: QueueStore.ReadWaiter(row), Name: row.Text("name"), Taken: row.Long("taken")),
            cancellationToken
        );
        var limits =
            heads.Count == 0 ? [] : await units.QueryAsync(AdmissionStore.WholeLimits, AdmissionStore.ReadLimit, cancellationToken);
        var runs = heads
            .Where(head => head.Taken < (AdmissionRules.ConcurrencyLimit(head.Name, limits)?.AtOnce ?? int.MaxValue))
            .Select(head => head.Waiter)
            .ToList();
        due = runs.ToDictionary(run => run.RunId, run => due.GetValueOrDefault(run.RunId) + 1);
        // The intervals double, so that wake-ups do not pile up in the outbox while the broker is unavailable.
        var woken = runs.FindAll(run => BitOperations.IsPow2(due[run.RunId]) || due[run.RunId] % MostPassesBetweenWakeUps == 0);
        if (woken.Count == 0)
            return;
        await using var work = units.Create();
        woken.ForEach(run => work.Send(LockWake.Of(envelopes, run.RunId, run.Tenant, RunQueues.WakeKind)));
        await work.CommitAsync(cancellationToken);
    }

    [LoggerMessage(4150, LogLevel.Warning, "The queues of the concurrency limits could not be swept; the host tries again every 5 seconds")]
    private partial void LogFailed(Exception error);
}
