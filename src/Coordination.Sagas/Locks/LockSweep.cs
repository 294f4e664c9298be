using System.Numerics;
using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Locks;

/// <summary>
/// Ends lock delays and repeats lost wake-ups, so that waiters need no timer. While there is nothing to do, a pass is one read and no commit. It also applies the
/// retention period of replaced record versions. Any number of hosts can run it.
/// </summary>
internal sealed partial class LockSweep(
    IUnitOfWorkFactory units,
    EnvelopeFactory envelopes,
    TimeSpan keepVersions,
    TimeProvider time,
    ILogger<LockSweep> logger
) : PeriodicService(Every, time)
{
    private const int Batch = 1_000;
    private const int PassesPerRetention = 720;
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);

    /// <summary>For each run that is due, the consecutive passes that have found it so.</summary>
    private Dictionary<Guid, int> due = [];
    private int passes;

    protected override async Task PassAsync(CancellationToken cancellationToken)
    {
        passes = (passes + 1) % PassesPerRetention;
        await SweepAsync(cancellationToken);
        if (passes == PassesPerRetention / 12)
            await DeleteOldVersionsAsync(cancellationToken);
    }

    protected override void OnFailure(Exception error, bool isRepeated)
    {
        // Other services report an unavailable or unmigrated database.
        if (!isRepeated && !Outage.Is(error) && DatabaseSetup.FaultOf(error) is null)
            LogFailed(error);
    }

    /// <summary>Makes one pass.</summary>
    public async Task SweepAsync(CancellationToken cancellationToken)
    {
        var rows = await units.QueryAsync(
            $"""
            SELECT {LockStore.Columns}, tenant, COALESCE(closed_until <= {Sql.Now}, FALSE) AS has_expired
            FROM coordination.lock_request WHERE granted_at IS NOT NULL OR scope <> ''
            UNION ALL
            SELECT {LockStore.Columns}, tenant, FALSE FROM (
              SELECT *, row_number() OVER (PARTITION BY tenant, name ORDER BY ticket) AS nth
              FROM coordination.lock_request WHERE granted_at IS NULL AND scope = '') AS waiting
            WHERE nth = 1
            """,
            row => (Row: LockStore.Read(row), Tenant: row.Text("tenant"), HasExpired: row.Bool("has_expired")),
            cancellationToken
        );
        var runs = rows.Where(one => !one.HasExpired)
            .GroupBy(one => one.Tenant, one => one.Row, StringComparer.Ordinal)
            .SelectMany(tenant =>
                LockQueue
                    .Grantable(tenant)
                    .Union(tenant.Where(row => row is { ReleasedBy: not null, IsClosed: false }).Select(row => row.RunId))
                    .Select(run => (Id: run, Tenant: tenant.Key))
            )
            .ToList();
        due = runs.ToDictionary(run => run.Id, run => due.GetValueOrDefault(run.Id) + 1);
        // The intervals double, so that wake-ups do not pile up in the outbox while the broker is unavailable.
        var woken = runs.FindAll(run => BitOperations.IsPow2(due[run.Id]));
        var hasExpired = rows.Any(one => one.HasExpired);
        if (woken.Count == 0 && !hasExpired)
            return;
        await using var work = units.Create();
        if (hasExpired)
            work.Execute(
                units.Dialect.DeleteSome("lock_request", $"granted_at IS NOT NULL AND closed_until <= (SELECT {Sql.Now})", int.MaxValue)
            );
        woken.ForEach(run => work.Send(LockWake.Of(envelopes, run.Id, run.Tenant)));
        await work.CommitAsync(cancellationToken);
    }

    /// <summary>Deletes the versions of shared records that were replaced before the retention period. A current version is never deleted.</summary>
    public async Task DeleteOldVersionsAsync(CancellationToken cancellationToken)
    {
        var delete = units.Dialect.DeleteSome("shared_record", $"replaced_at < (SELECT {-keepVersions:fromNow})", Batch);
        while (await units.ExecuteAsync(delete, cancellationToken) == Batch) { }
    }

    [LoggerMessage(4130, LogLevel.Warning, "The locks could not be swept; the host tries again every 5 seconds")]
    private partial void LogFailed(Exception error);
}
