using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// Waiting for a start time, for admission, or for earlier turns of a conversation. The run is stored at once, and its first steps stay pending,
// so it asks for no lock and sends no command.
internal sealed partial class RunDecider
{
    /// <summary>How much longer than its deadline a turn can be queued before it expires.</summary>
    private static readonly TimeSpan QueueLimit = TimeSpan.FromDays(365);

    private static readonly TimeSpan FirstAdmissionPoll = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestAdmissionPoll = TimeSpan.FromSeconds(30);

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
        var deadline = run.Plan.DeadlineMs is { } ms ? Milliseconds(ms) : context.Limits.DefaultDeadline;
        run = run with { DeadlineAt = context.Now + deadline, StoodUntil = context.Now };
        Resume(step.Id, agoMs: 0);
        Advance();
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
        Advance();
    }
}
