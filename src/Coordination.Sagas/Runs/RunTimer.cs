using System.ComponentModel;
using System.Security.Cryptography;
using System.Text;

namespace Coordination.Sagas.Runs;

/// <summary>What a run's timer is for.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum RunTimerKind
{
    /// <summary>The run's deadline.</summary>
    Deadline,

    /// <summary>The end of the time in which a run may still compensate after its deadline or its end.</summary>
    Window,

    /// <summary>The time running steps may take to stop.</summary>
    Stop,

    /// <summary>The poll of one attempt that has been suspended, or whose run began before <see cref="Look"/> existed.</summary>
    Timeout,

    /// <summary>The backoff before the next attempt.</summary>
    Retry,

    /// <summary>An open question's deadline.</summary>
    Question,

    /// <summary>The next poll of attempts without a result. One timer serves all steps of the run.</summary>
    Look,

    /// <summary>The next poll of the child runs that a compensation or a clean-up waits for. Each child fires it early when it finishes.</summary>
    Called,

    /// <summary>The hold limit of a step's or the run's locks.</summary>
    Hold,

    /// <summary>Never stored: a release, an operator or the sweep fires it to make the run check its locks.</summary>
    Lock,

    /// <summary>The run's start time.</summary>
    Start,
}

/// <summary>Names one timer of one run.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct RunTimer(RunTimerKind Kind, string? StepId = null, int Attempt = 0)
{
    /// <summary>The kind's name in messages, for example <c>timeout</c>.</summary>
    public string KindName => RunJson.NameOf(Kind);

    internal static RunTimerKind? Parse(string kindName)
    {
        foreach (var kind in Enum.GetValues<RunTimerKind>())
        {
            if (RunJson.NameOf(kind) == kindName)
                return kind;
        }
        return null;
    }

    /// <summary>Returns the key under which the timer is stored. It is derived, so cancelling the timer needs no stored state.</summary>
    public Guid Token(Guid runId)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{runId:N}/{KindName}/{StepId}/{Attempt}"));
        return new Guid(hash.AsSpan(0, 16));
    }
}

/// <summary>
/// Derives a run's timers from its state alone. The rules store only the difference between the old and the new state, so every wait has a timeout (LCK-04) and no timer
/// is left behind.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RunTimers
{
    public static IReadOnlyDictionary<RunTimer, DateTimeOffset> Of(RunState state)
    {
        var timers = new Dictionary<RunTimer, DateTimeOffset>();
        if (!state.IsActive)
            return timers;
        if ((state.IsTerminal ? state.Ending?.UndoUntil : state.Ending?.WindowEndsAt) is { } windowEnd)
            timers[new(RunTimerKind.Window)] = windowEnd;
        else
            timers[new(RunTimerKind.Deadline)] = state.DeadlineAt;
        if (state.Ending is { } ending && state.Steps.Any(s => s.Status == StepStatus.Dispatched))
            timers[new(RunTimerKind.Stop)] = ending.StopBy;
        if (state.Steps.Select(step => step.IsCleanUpDue ? step.CleanUp!.PollAt : null).Append(state.Ending?.LookAt).Min() is { } lookAt)
            timers[new(RunTimerKind.Called)] = lookAt;
        // An ended step keeps its poll time, so a fast run stores this timer once instead of once per step.
        if (state.Steps.Min(step => step.LookBy) is { } poll)
            timers[new(RunTimerKind.Look)] = poll;
        if (state.Steps.Min(step => step.StartsAt) is { } start)
            timers[new(RunTimerKind.Start)] = start;
        if (state.Locks?.Hold?.EndsAt is { } runLimit)
            timers[new(RunTimerKind.Hold)] = runLimit;
        foreach (var step in state.Steps)
        {
            if (step.Locks is { EndsAt: { } limit } hold)
                timers[new(RunTimerKind.Hold, step.Id, hold.FirstAttempt)] = limit;
            // A wait for locks ends with the run's deadline or its window.
            if (!step.IsWaitingForLocks && KindOf(step.Status) is { } kind && !(kind == RunTimerKind.Timeout && step.LookBy is not null))
                timers[new(kind, step.Id, step.Attempt)] =
                    (IsSent(step) ? step.LookAt : step.ResumesAt) ?? step.QuestionEndsAt ?? step.WaitEndsAt ?? state.DeadlineAt;
        }
        return timers;
    }

    /// <summary>Returns the step that <see cref="RunTimerKind.Look"/> fires for; null if that step has ended meanwhile.</summary>
    internal static StepState? NextToPoll(RunState state) =>
        state.Steps.Where(step => step.LookBy is not null).MinBy(step => step.LookBy) is { } step && IsUnderWay(step) ? step : null;

    internal static bool IsUnderWay(StepState step) => step.Status is StepStatus.Dispatched or StepStatus.Compensating;

    private static bool IsSent(StepState step) => step.Status is StepStatus.Dispatched or StepStatus.Compensating or StepStatus.BallotWait;

    private static RunTimerKind? KindOf(StepStatus status) =>
        status switch
        {
            StepStatus.Dispatched or StepStatus.Compensating => RunTimerKind.Timeout,
            StepStatus.RetryWait or StepStatus.CompensationWait => RunTimerKind.Retry,
            StepStatus.InputWait or StepStatus.BallotWait => RunTimerKind.Question,
            _ => null,
        };

    /// <summary>
    /// Returns the actions that leave exactly the timers of <paramref name="after"/> pending. <paramref name="fired"/> is no longer pending. A timer that existed before
    /// is rescheduled with at least the given minimum delay.
    /// </summary>
    internal static IEnumerable<RunAction> Changes(RunState? before, RunState after, RunTimer? fired, DateTimeOffset now, TimeSpan minDelay)
    {
        var old = before is null ? new Dictionary<RunTimer, DateTimeOffset>() : Of(before);
        var wanted = Of(after);
        foreach (var timer in old.Keys)
        {
            // Clear a fired timer too: its row may still exist if a broker delivered it, because the broker could have lost it.
            if (!wanted.ContainsKey(timer))
                yield return new RunAction.ClearTimer(timer);
        }
        foreach (var (timer, due) in wanted)
        {
            var delay = due > now ? due - now : TimeSpan.Zero;
            if (!old.TryGetValue(timer, out var oldDue))
                yield return new RunAction.SetTimer(timer, delay);
            else if (timer == fired)
                yield return new RunAction.SetTimer(timer, delay > minDelay ? delay : minDelay);
            else if (oldDue != due)
                yield return new RunAction.MoveTimer(timer, delay > minDelay ? delay : minDelay);
        }
    }
}
