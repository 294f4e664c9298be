using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Watches the steps that wait for a message, a child run or the end of a sleep, so that waiting costs no poll and no replay. It repeats lost wake-ups, and has a run
/// poll an attempt that has ended since its suspension, in case the result was lost. It also repairs conversations. Any number of hosts can run it.
/// </summary>
internal sealed partial class WaitSweep(
    IUnitOfWorkFactory units,
    ITimers timers,
    EnvelopeFactory envelopes,
    EndsHere ends,
    TimeSpan interval,
    TimeProvider time,
    ILogger<WaitSweep> logger
) : PeriodicService(interval, time)
{
    private readonly SuspendedClaims claims = new(units);
    private readonly ConversationRepair conversations = new(units, envelopes);
    private readonly LostTurns lostTurns = new(units, envelopes, interval);
    private readonly TimeSpan untilNextPass = interval;

    // Hosts that restart more often than the interval must make passes too.
    protected override bool StartsAtOnce => true;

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
        await SweepClaimsAsync(cancellationToken);
        await conversations.RunAsync(cancellationToken);
        await lostTurns.ResendAsync(cancellationToken);
    }

    private async Task SweepClaimsAsync(CancellationToken cancellationToken)
    {
        foreach (var (token, runId, stepId, attempt) in await claims.EndedAsync(untilNextPass, cancellationToken))
        {
            if (token == new RunTimer(RunTimerKind.Timeout, stepId, attempt).Token(runId))
                await timers.MoveAsync(token, TimeSpan.Zero, cancellationToken);
        }
        if (await claims.WakeMissedAsync(cancellationToken) > 0)
            ends.Wake();
    }

    [LoggerMessage(4136, LogLevel.Warning, "Waiting steps could not be checked for lost wake-ups and results; the host tries again")]
    private partial void LogFailed(Exception error);
}
