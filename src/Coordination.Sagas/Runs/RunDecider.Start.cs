using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// Waiting for a start time, for admission, for earlier turns of a conversation, or for a place under a concurrency limit. The run is stored at once,
// and its first steps stay pending, so it asks for no lock and sends no command.
internal sealed partial class RunDecider
{
    /// <summary>How much longer than its deadline a run can be queued before it expires.</summary>
    private static readonly TimeSpan QueueLimit = TimeSpan.FromDays(365);

    private static readonly TimeSpan FirstAdmissionPoll = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestAdmissionPoll = TimeSpan.FromSeconds(30);

    private bool needsPlaces;

    private TimeSpan PlannedDuration => run.Plan.DeadlineMs is { } ms ? Milliseconds(ms) : context.Limits.DefaultDeadline;

    /// <summary>Dispatches the first steps, unless the run must wait for a place. The driver asks for the places, and decides again if a limit applies.</summary>
    public void Begin()
    {
        var first = run.Steps.Where(IsMovable).ToList();
        needsPlaces = first.Count > 0;
        if (context.Queue is not null)
            Update(run.Steps[0].Id, s => s with { HasJoinedQueue = true });
        if (context.Queue?.FullLimit is not { } limit)
        {
            Advance();
            return;
        }
        run = run with { DeadlineAt = context.Now + PlannedDuration + QueueLimit };
        first.ForEach(step => WaitForPlace(step.Id, limit));
    }

    public void WokenInQueue()
    {
        var waiting = run.Steps.Where(step => step.IsWaitingForPlace).ToList();
        needsPlaces = waiting.Count > 0;
        if (context.Queue is not { } queue)
            return;
        if (queue.FullLimit is { } limit)
        {
            foreach (var step in waiting.Where(step => step.Wait!.For != PlaceUnder(limit)))
            {
                Resume(step.Id, agoMs: 0);
                WaitForPlace(step.Id, limit);
            }
            return;
        }
        RestartDeadline();
        waiting.ForEach(step => Resume(step.Id, agoMs: 0));
        Advance();
    }

    private void WaitForPlace(string stepId, string limit) =>
        BeginSuspension(stepId, WaitReason.ConcurrencyLimit, PlaceUnder(limit), remainingMs: null, StepStatus.Pending);

    private static string PlaceUnder(string limit) => Text.Bounded($"a place under the concurrency limit {limit}", 500);

    private void RestartDeadline() => run = run with { DeadlineAt = context.Now + PlannedDuration, StoodUntil = context.Now };

    public void WaitForStart(DateTimeOffset startAt)
    {
        // A stop before the start does not extend the deadline.
        run = run with
        {
            StoodUntil = startAt,
        };
        var remainingMs = (long)Math.Ceiling((startAt - context.Now).TotalMilliseconds);
        foreach (var step in run.Steps.Where(IsMovable).ToList())
            BeginSuspension(step.Id, WaitReason.StartTime, $"the run's start at {startAt:u}", remainingMs, StepStatus.Pending);
    }

    public void WaitForEarlierTurns()
    {
        run = run with { DeadlineAt = run.DeadlineAt + QueueLimit };
        BeginSuspension(
            run.Steps[0].Id,
            WaitReason.StartTime,
            "the earlier turns of its conversation",
            remainingMs: null,
            StepStatus.Pending
        );
    }

    public void EarlierTurnsEnded()
    {
        if (run.Steps is not [{ Status: StepStatus.Pending, Wait: { Reason: WaitReason.StartTime, Until: null } } step])
            return;
        RestartDeadline();
        Resume(step.Id, agoMs: 0);
        Begin();
    }

    /// <summary>The run has no slots, so it counts toward no limit. Its deadline runs.</summary>
    public void WaitForAdmission(string limit, DateTimeOffset startAt)
    {
        if (startAt > context.Now)
            run = run with { StoodUntil = startAt };
        var remainingMs = (long)Math.Ceiling(Math.Max((startAt - context.Now).TotalMilliseconds, FirstAdmissionPoll.TotalMilliseconds));
        foreach (var step in run.Steps.Where(IsMovable).ToList())
        {
            Update(step.Id, s => s with { AwaitsAdmission = true });
            BeginSuspension(step.Id, WaitReason.StartTime, $"room under the admission limit {limit}", remainingMs, StepStatus.Pending);
        }
    }

    private void StartTimeReached()
    {
        var waiting = run.Steps.Where(step => step.StartsAt is not null).ToList();
        if (context.FullLimit is not null)
        {
            var backoff = Math.Clamp((context.Now - run.StartedAt).Ticks / 4, FirstAdmissionPoll.Ticks, LongestAdmissionPoll.Ticks);
            waiting.ForEach(step => Update(step.Id, s => s with { Wait = s.Wait! with { Until = context.Now.AddTicks(backoff) } }));
            return;
        }
        foreach (var step in waiting)
        {
            Update(step.Id, s => s with { AwaitsAdmission = null });
            Resume(step.Id, agoMs: 0);
        }
        Begin();
    }
}
