namespace Coordination.Sagas.Runs;

// Moving the deadline of a run whose work is held.
internal sealed partial class RunDecider
{
    private bool outlastsHold;

    /// <summary>Applies a deadline from <see cref="CustomerHolds"/>, unless the run's is later or has passed.</summary>
    public void OutlastHold(DateTimeOffset deadline)
    {
        if (deadline <= run.DeadlineAt || context.Now >= run.DeadlineAt)
            return;
        MoveDeadline(deadline);
        outlastsHold = true;
    }

    /// <summary>Moves the deadline, and the waits that end with it.</summary>
    private void MoveDeadline(DateTimeOffset later)
    {
        var deadline = run.DeadlineAt;
        run = run with
        {
            DeadlineAt = later,
            Steps = [.. run.Steps.Select(s => s with { WaitEndsAt = Moved(s.WaitEndsAt), QuestionEndsAt = Moved(s.QuestionEndsAt) })],
        };

        // The deadline's column is less precise than the times of the steps.
        DateTimeOffset? Moved(DateTimeOffset? end) => (end - deadline)?.Duration() < TimeSpan.FromMilliseconds(1) ? later : end;
    }
}
