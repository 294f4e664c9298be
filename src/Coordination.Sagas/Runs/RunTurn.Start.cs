using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

// Waiting for a start time. The run is stored at once, and its first steps stay pending, so it asks for no lock and sends no command.
internal sealed partial class RunTurn
{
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

    private void StartTimeReached()
    {
        foreach (var step in run.Steps.Where(step => step.StartsAt is not null))
            Resume(step.Id, agoMs: 0);
        Advance();
    }
}
