using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>Interprets a child run's row for its parent, and the parent's row for the child. Pure.</summary>
internal static class ChildRows
{
    /// <param name="runId">The child run.</param>
    /// <param name="stepId">The parent step.</param>
    /// <param name="endedAt">When it ended.</param>
    /// <param name="ending">Its <see cref="RunEnding"/>.</param>
    /// <param name="historyCount">The number of entries in its history.</param>
    /// <param name="written">The JSON of its plan and steps, if the plan may have a pivot or keep its completed work.</param>
    public static ChildRun Of(
        Guid runId,
        string stepId,
        DateTimeOffset? endedAt,
        string? ending,
        int historyCount,
        (string Plan, string Steps)? written
    )
    {
        var early = Ending(ending);
        var plan = written is { } texts ? JsonSerializer.Deserialize(texts.Plan, RunJson.Default.RunPlan) : null;
        var own = plan is null ? PivotState.Ahead : PivotOf(plan, written!.Value.Steps);
        return new ChildRun(
            runId,
            stepId,
            endedAt,
            endedAt is null ? CompensationState.Unfinished
                : early is null && plan?.KeepCompleted is true ? CompensationState.Undone
                : early is null ? CompensationState.Done
                // An earlier release ended this run. Its terminal event has already listed the uncompensated steps.
                : early.Standing ?? CompensationState.Undone,
            early?.Pivot is { } told && told > own ? told : own,
            historyCount
        );
    }

    /// <summary>Whether a compensating parent has asked the given child run to compensate.</summary>
    public static bool Asks(string ending, Guid runId) =>
        (Ending(ending)?.Called ?? []).Any(one =>
            one.RunId == runId && one.Standing is CompensationState.Undoing or CompensationState.TriedOn or CompensationState.Left
        );

    private static PivotState PivotOf(RunPlan plan, string steps)
    {
        var pivot = plan.Steps.FirstOrDefault(step => step.Pivot is true)?.Id;
        return JsonSerializer.Deserialize(steps, RunJson.Default.ImmutableArrayStepState).FirstOrDefault(step => step.Id == pivot) switch
        {
            { Status: StepStatus.Done } => PivotState.Passed,
            { HasOwnDoubt: true } => PivotState.InDoubt,
            _ => PivotState.Ahead,
        };
    }

    private static RunEnding? Ending(string? json) => json is null ? null : JsonSerializer.Deserialize(json, RunJson.Default.RunEnding);
}
