namespace Coordination.Sagas.Runs;

/// <summary>The compensation result of a run that ends early.</summary>
/// <param name="Steps">The steps for which a compensation has run, their own or a child run's, and none is left, in the order of compensation.</param>
/// <param name="Left">The steps that still need compensation or a clean-up, the last completed first.</param>
internal sealed record CompensatedWork(IReadOnlyList<string> Steps, IReadOnlyList<string> Left)
{
    private static readonly CompensatedWork None = new([], []);

    public static CompensatedWork Of(RunState run)
    {
        if (run.Ending is null)
            return run.Steps.Any(IsNotCleanedUp) ? None with { Left = NotCleanedUp(run) } : None;
        var undoable = run
            .Plan.Steps.Where(step => step.Compensation is not null)
            .Select(step => step.Id)
            .ToHashSet(StringComparer.Ordinal);
        bool IsLeft(StepState step) =>
            IsNotCleanedUp(step)
            || HasUncompensatedChild(run, step)
            || (undoable.Contains(step.Id) && step.ReusedFrom is null && HasOwnLeft(step));
        return new CompensatedWork(
            [
                .. run
                    .Steps.Where(step => (step.Status == StepStatus.Compensated || HasCompensatedChild(run, step)) && !IsLeft(step))
                    // A step that has not completed counts as the latest.
                    .OrderByDescending(step => step.CompletedAs ?? int.MaxValue)
                    .Select(step => step.Id),
            ],
            run.KeepsResults
                ? NotCleanedUp(run)
                : [.. run.Steps.Where(IsLeft).OrderByDescending(step => step.CompletedAs).Select(step => step.Id)]
        );
    }

    /// <summary>Whether a child run of the step is not compensated.</summary>
    public static bool HasUncompensatedChild(RunState run, StepState step) =>
        run.Called.Any(one => one.StepId == step.Id && one.Standing != CompensationState.Undone);

    /// <summary>A call whose outcome is unknown may have taken effect after the clean-up.</summary>
    private static bool IsNotCleanedUp(StepState step) => step.LacksCleanUp || step is { CleanUp: not null, InDoubt: true };

    private static List<string> NotCleanedUp(RunState run) => [.. run.Steps.Where(IsNotCleanedUp).Select(step => step.Id)];

    private static bool HasCompensatedChild(RunState run, StepState step) =>
        run.Called.Any(one =>
            one.StepId == step.Id && one is { IsAsked: true, Standing: CompensationState.Undone, HadNothingToUndo: not true }
        );

    private static bool HasOwnLeft(StepState step) =>
        step.InDoubt
        || step.Status is StepStatus.Done or StepStatus.Compensating or StepStatus.CompensationWait or StepStatus.CompensationFailed;
}
