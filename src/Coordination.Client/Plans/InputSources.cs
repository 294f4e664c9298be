using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>Makes a step depend on every step that it takes input from, even if the plan does not list that dependency.</summary>
internal static class InputSources
{
    /// <summary>Returns the plan with the dependencies that its <c>inputFrom</c> implies. Existing dependencies are not repeated.</summary>
    public static RunPlan AsDependencies(RunPlan plan)
    {
        if (!plan.Steps.Any(step => step.InputFrom is { Count: > 0 }))
            return plan;
        var graph = new PlanGraph(plan);
        return plan with { Steps = [.. plan.Steps.Select(step => Waiting(step, graph))] };
    }

    private static PlanStep Waiting(PlanStep step, PlanGraph graph)
    {
        if (step.InputFrom is not { Count: > 0 } sources)
            return step;
        var before = graph.Before(step.Id);
        string[] implied =
        [
            .. sources
                .Values.Select(source => StepInput.Split(source ?? "").StepId)
                .Where(id => id != step.Id && graph.Knows(id) && !before.Contains(id))
                .Distinct(StringComparer.Ordinal),
        ];
        return implied.Length == 0 ? step : step with { DependsOn = [.. step.DependsOn ?? [], .. implied] };
    }
}
