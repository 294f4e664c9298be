namespace Coordination.Workers;

/// <summary>
/// Resumes paused steps after their stop has ended: a few at first, then twice as many at each poll. The database selects them by the stops in force
/// at that moment. Claims that are taken over get their runs' current deadlines.
/// </summary>
internal sealed class PausedSteps(ClaimStore claims, KnownStops stops)
{
    private const int First = 20;
    private const int Most = 5_000;

    /// <summary>A wake-up skips locked claims and misses a suspension that commits late, so it is repeated after this many polls.</summary>
    private const int PollsPerRepeat = 30;

    /// <summary>For this long after a stop ends, a step may still be suspended for it: its commit was in flight, or its process had stale stops.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromMinutes(2);

    private int ends;
    private int quietPolls;
    private int next = First;
    private bool mayHoldMore = true;

    /// <summary>Call this at every poll. It queries for paused steps at startup, for a while after a stop has ended, and otherwise rarely.</summary>
    public async Task ReleaseAsync(CancellationToken cancellationToken)
    {
        await stops.RefreshAsync(KnownStops.Fresh, cancellationToken);
        if (ends != stops.Ends)
        {
            (ends, next, mayHoldMore) = (stops.Ends, First, true);
        }

        if (!mayHoldMore && !stops.HasEndedSince(stops.ReadAt - Settling) && ++quietPolls < PollsPerRepeat)
        {
            return;
        }

        quietPolls = 0;
        mayHoldMore = await claims.WakeAsync(new WakeKey.Stop(Scope: null), next, cancellationToken) > 0;
        next = Math.Min(next * 2, Most);
    }

    /// <summary>
    /// Adds their runs' current deadlines to the claims, if a stop or a held step may have extended these since the commands were sent. A run is also paused
    /// while its child runs are.
    /// </summary>
    public async Task<IReadOnlyList<StepClaim>> InTimeAsync(IReadOnlyList<StepClaim> taken, CancellationToken cancellationToken)
    {
        var known = stops.Stops;
        if (!taken.Any(claim => IsLimitedByDeadline(claim) || StopRules.Since(known, claim.Envelope.SentAt).Any()))
        {
            return taken;
        }

        try
        {
            var deadlines = await claims.DeadlinesAsync([.. taken.Select(claim => claim.Command.RunId).Distinct()], cancellationToken);
            return
            [
                .. taken.Select(claim => deadlines.TryGetValue(claim.Command.RunId, out var at) ? claim with { RunDeadline = at } : claim),
            ];
        }
        catch (Exception)
        {
            // This worker already owns the claims, and abandoning them would look like a crash.
            return taken;
        }
    }

    private static bool IsLimitedByDeadline(StepClaim claim) =>
        (claim.Envelope.Deadline - claim.ClaimedAt)?.TotalMilliseconds <= claim.Command.TimeoutMs;
}
