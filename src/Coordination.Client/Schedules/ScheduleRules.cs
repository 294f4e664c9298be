namespace Coordination.Client;

/// <summary>Where a schedule stands in its sequence of occurrences.</summary>
internal sealed record ScheduleState
{
    /// <summary>The first occurrence that is not handled yet; null while the schedule is paused or deleted.</summary>
    public DateTimeOffset? NextAt { get; init; }

    /// <summary>The last occurrence that was handled. It outlives edits, pauses and a deletion, so that a clock that steps back cannot repeat it.</summary>
    public DateTimeOffset? HandledAt { get; init; }
    public bool IsPaused { get; init; }
    public long Skipped { get; init; }
    public long Missed { get; init; }
}

/// <summary>Decides what becomes of each occurrence: it starts once, or counts as skipped or missed. Pure.</summary>
internal static class ScheduleRules
{
    /// <summary>
    /// The largest step back of the clock that <see cref="ScheduleState.HandledAt"/> guards against. An occurrence that was handled further ahead stems from a
    /// wrong clock, and must not hold the schedule back for that long.
    /// </summary>
    public static readonly TimeSpan MaxClockStep = TimeSpan.FromDays(1);

    /// <summary>Bounds the work after an outage: almost two years of occurrences at one a minute.</summary>
    private const int MaxCounted = 1_000_000;

    /// <summary>Handles the due occurrences. Only the latest can start.</summary>
    /// <returns>The next state, and the occurrence to start, if any.</returns>
    public static (ScheduleState State, DateTimeOffset? Start) Advance(
        ScheduleState state,
        ScheduleOptions options,
        CronTimes times,
        DateTimeOffset now,
        bool isRunning
    )
    {
        if (Due(state, times, now) is not var (count, latest))
        {
            return (state, null);
        }

        var isLate = now - latest > options.CatchUp || now - latest >= options.Deadline;
        var isSkipped = !isLate && isRunning && options.Overlap == ScheduleOverlap.Skip;
        var next = state with
        {
            NextAt = times.After(latest),
            HandledAt = latest,
            Skipped = state.Skipped + (isSkipped ? 1 : 0),
            Missed = state.Missed + count - (isLate ? 0 : 1),
        };
        return (next, isLate || isSkipped ? null : latest);
    }

    /// <summary>Changes the times. A due occurrence that the new times also have stays due; the other due ones count as missed.</summary>
    /// <param name="state">The state before the change.</param>
    /// <param name="before">The earlier times; null if there are none, or this machine cannot compute them.</param>
    /// <param name="times">The new times.</param>
    /// <param name="now">The current time.</param>
    public static ScheduleState Retime(ScheduleState state, CronTimes? before, CronTimes times, DateTimeOffset now)
    {
        if (state.IsPaused)
        {
            return state;
        }

        return Due(state, before, now) is var (count, latest) && times.Includes(latest)
            ? state with
            {
                NextAt = latest,
                Missed = state.Missed + count - 1,
            }
            : Begin(Pause(state, before, now), times, now);
    }

    /// <summary>Stops the occurrences. Those that are due and not handled yet count as missed.</summary>
    public static ScheduleState Pause(ScheduleState state, CronTimes? times, DateTimeOffset now) =>
        (Due(state, times, now) is var (count, latest) ? state with { HandledAt = latest, Missed = state.Missed + count } : state) with
        {
            NextAt = null,
            IsPaused = true,
        };

    /// <summary>Starts or resumes the occurrences, without catching up.</summary>
    public static ScheduleState Begin(ScheduleState state, CronTimes times, DateTimeOffset now) =>
        state with
        {
            NextAt = times.After(state.HandledAt is { } handled && handled > now && handled - now <= MaxClockStep ? handled : now),
            IsPaused = false,
        };

    private static (long Count, DateTimeOffset Latest)? Due(ScheduleState state, CronTimes? times, DateTimeOffset now)
    {
        if (state.NextAt is not { } first || first > now)
        {
            return null;
        }

        var (count, latest) = (1L, first);
        while (times?.After(count == MaxCounted ? Later(latest, now - MaxClockStep) : latest) is { } next && next <= now)
        {
            (count, latest) = (count + 1, next);
        }

        return (count, latest);
    }

    private static DateTimeOffset Later(DateTimeOffset a, DateTimeOffset b) => a > b ? a : b;
}
