using Coordination.Sagas.Claims;
using Coordination.Sagas.Locks;

namespace Coordination.Sagas.Runs;

/// <summary>The duration of a run's pause, and the time up to which it is counted.</summary>
/// <param name="For">The pause duration.</param>
/// <param name="Until">The time up to which the pause is counted.</param>
/// <param name="MinDelay">The minimum delay of rescheduled timers while the stop lasts, because they would have nothing to do.</param>
internal sealed record RunPause(TimeSpan For, DateTimeOffset Until, TimeSpan MinDelay);

/// <summary>Adjusts the clock of a paused run: its deadline and all its waits are extended by the pause duration.</summary>
internal static class RunClock
{
    /// <summary>The minimum timer delay while a stop is in force. The run also has at least this much time left when the stop ends.</summary>
    private static readonly TimeSpan Ahead = TimeSpan.FromMinutes(1);

    /// <summary>Describes the run for matching against stops.</summary>
    public static StoppableWork Of(RunState run, string tenant, Guid transactionId) =>
        new()
        {
            Tenant = tenant,
            AgentTypes = AgentTypes(run),
            RunId = run.RunId,
            TransactionId = transactionId,
            ClaimedAs = run
                .Steps.Where(step => step.Status == StepStatus.BallotWait)
                .Select(step => step.BallotId)
                .OfType<Guid>()
                .Prepend(run.RunId),
            Since = run.StoodUntil ?? run.StartedAt,
        };

    public static RunPause? PauseOf(RunState run, ReachingStops? stops, DateTimeOffset now)
    {
        if (stops is null)
            return null;
        var since = run.StoodUntil ?? run.StartedAt;
        var deadline = run.DeadlineAt + stops.PauseDuration(since, now);
        // After an outage, the deadline may have passed before the stop began. Adding Ahead to it would let the run continue.
        var isOverdue = deadline < now && run is { IsTerminal: false, Ending: null or { WindowEndsAt: null } };
        var goesOn = stops.AreInForce(now) && !isOverdue;
        var until = goesOn && (since > now || deadline < now + Ahead) ? now + Ahead : now;
        var paused = stops.PauseDuration(since, until);
        return paused > TimeSpan.Zero ? new RunPause(paused, until, goesOn ? Ahead : TimeSpan.Zero) : null;
    }

    private static IEnumerable<string> AgentTypes(RunState run) =>
        run
            .Plan.Steps.Select(step => step.AgentType)
            .Concat(run.Plan.Steps.Select(step => step.Compensation?.AgentType).OfType<string>())
            .Distinct(StringComparer.Ordinal);

    public static RunState After(RunState run, RunPause paused)
    {
        DateTimeOffset? Moved(DateTimeOffset? time) => time + paused.For;
        LockHold? Extended(LockHold? hold) => hold is null ? null : hold with { EndsAt = Moved(hold.EndsAt) };
        return run with
        {
            Locks = run.Locks is { } locks ? locks with { Hold = Extended(locks.Hold) } : null,
            StoodUntil = paused.Until,
            DeadlineAt = run.DeadlineAt + paused.For,
            Steps =
            [
                .. run.Steps.Select(step =>
                    step with
                    {
                        WaitEndsAt = Moved(step.WaitEndsAt),
                        QuestionEndsAt = Moved(step.QuestionEndsAt),
                        LookAt = Moved(step.LookAt),
                        LookBy = Moved(step.LookBy),
                        Locks = Extended(step.Locks),
                    }
                ),
            ],
            Ending = run.Ending is not { } ending
                ? null
                : ending with
                {
                    StopBy = ending.StopBy + paused.For,
                    WindowEndsAt = Moved(ending.WindowEndsAt),
                    UndoUntil = Moved(ending.UndoUntil),
                },
        };
    }
}
