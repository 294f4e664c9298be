namespace Coordination.Sagas.Runs;

// An operator's request also runs the undos that a build has added after a step's reversal, or after its end without one.
internal sealed partial class RunDecider
{
    /// <summary>Those that this run can start, by itself or through a child run that it compensates.</summary>
    private IEnumerable<LateUndo> LateUndos =>
        context.LateUndos.Where(undo =>
            undo.RunId != run.RunId ? MayBeCompensated && run.Called.Any(one => one.RunId == undo.Via)
            : At(undo.StepId).Status == StepStatus.Compensated ? MayBeCompensated
            : !At(undo.StepId).LacksCleanUp
        );

    /// <summary>Makes the reversals of those steps and child runs owed again.</summary>
    private void ReopenReversals()
    {
        foreach (var undo in LateUndos.ToList())
        {
            if (undo.RunId != run.RunId)
                ReopenChild(run.Called.First(one => one.RunId == undo.Via));
            else if (At(undo.StepId) is { Status: StepStatus.Compensated } step)
                Update(step.Id, s => s with { Status = StepStatus.Done, Failures = 0, UndoRequestedAfter = s.Attempt });
            else
                ReopenCleanUp(At(undo.StepId), undo);
        }
    }

    private void ReopenChild(ChildState child)
    {
        if (child.Standing is CompensationState.Undone or CompensationState.InDoubt)
            KeepChildren(run.Called.Replace(child, child with { Standing = CompensationState.Done }));
    }

    private void ReopenCleanUp(StepState step, LateUndo undo)
    {
        if (Found().Any(child => child.StepId == step.Id && child.Pivot == PivotState.Passed))
            return;
        var contract = TurnContract.Unmark(plan[step.Id].Contract ?? step.Contract) ?? undo.Contract;
        var cleanUp = step.CleanUp ?? CleanUpOf(step, contract ?? $"{step.AgentType}.v1");
        Update(step.Id, s => s with { CleanUp = cleanUp with { Stage = CleanUpStage.Due }, UndoRequestedAfter = s.Attempt });
    }
}
