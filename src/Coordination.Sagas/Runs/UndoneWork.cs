namespace Coordination.Sagas.Runs;

/// <summary>The compensation result of a run that ends early.</summary>
/// <param name="Steps">The steps whose own work and child runs are fully compensated, in the order of compensation.</param>
/// <param name="Left">The steps that still need compensation, the last completed first.</param>
internal sealed record UndoneWork(IReadOnlyList<string> Steps, IReadOnlyList<string> Left)
{
    private static readonly UndoneWork None = new([], []);

    public static UndoneWork Of(RunState run)
    {
        if (run.Ending is null)
            return None;
        var undoable = run
            .Plan.Steps.Where(step => step.Compensation is not null)
            .Select(step => step.Id)
            .ToHashSet(StringComparer.Ordinal);
        bool IsLeft(StepState step) => HasCalledLeft(run, step) || (undoable.Contains(step.Id) && HasOwnLeft(step));
        return new UndoneWork(
            [
                .. run
                    .Steps.Where(step => (step.Status == StepStatus.Compensated || HasCalledUndone(run, step)) && !IsLeft(step))
                    // A step that has not completed counts as the latest.
                    .OrderByDescending(step => step.CompletedAs ?? int.MaxValue)
                    .Select(step => step.Id),
            ],
            run.PivotPassed ? [] : [.. run.Steps.Where(IsLeft).OrderByDescending(step => step.CompletedAs).Select(step => step.Id)]
        );
    }

    /// <summary>Whether a child run of the step is not compensated.</summary>
    public static bool HasCalledLeft(RunState run, StepState step) =>
        run.Called.Any(one => one.StepId == step.Id && one.Standing != UndoStanding.Undone);

    private static bool HasCalledUndone(RunState run, StepState step) =>
        run.Called.Any(one => one.StepId == step.Id && one is { IsAsked: true, Standing: UndoStanding.Undone });

    private static bool HasOwnLeft(StepState step) =>
        step.InDoubt
        || step.Status is StepStatus.Done or StepStatus.Compensating or StepStatus.CompensationWait or StepStatus.CompensationFailed;
}
