namespace Coordination.Sagas.Runs;

/// <summary>
/// Finds the work that executing steps again may repeat. It looks at all runs with the same original, because a reused step did its work in an earlier run, and another
/// rerun may have got further than the source. Pure.
/// </summary>
internal static class Repetitions
{
    /// <param name="source">The run that is run again.</param>
    /// <param name="stepIds">The steps that the new run executes.</param>
    public static IReadOnlyList<RepeatedWork> Of(RerunSource source, IReadOnlySet<string> stepIds)
    {
        var runs = source.Related.ToDictionary(run => run.RunId);
        var plan = source.Run.Plan.Steps.ToDictionary(step => step.Id, StringComparer.Ordinal);
        List<(Guid RunId, string StepId, string What)> found = [];
        foreach (var (runId, stepId, tool) in source.Effects)
        {
            var run = runs.GetValueOrDefault(runId);
            if (run?.Steps.Any(step => step.Id == stepId && step.Status == StepStatus.Compensated) is true)
                continue;
            found.Add(
                run is { TopStepId: { } top }
                    ? (run.TopRunId, top, $"{tool} (child run of step {top})")
                    : (runId, stepId, $"{tool} (step {stepId})")
            );
        }
        var journaled = found.Select(work => (work.RunId, work.StepId)).ToHashSet();
        var family = source.Related.Where(run => run.TopStepId is null).ToList();
        foreach (var (runId, step) in family.SelectMany(run => run.Steps, (run, step) => (run.RunId, step)))
        {
            if (step.Status == StepStatus.Compensated || !plan.TryGetValue(step.Id, out var planned))
                continue;
            // A reused step stands in for the run that executed it, which retention may have deleted.
            var (executor, isDone) = (step.ReusedFrom ?? runId, step.CompletedAs is not null);
            if (isDone && planned.Records is { Count: > 0 })
                found.Add((executor, step.Id, $"shared records (step {step.Id})"));
            // An agent without a journal records no effects, but the plan shows that the step has some.
            var hasActed =
                step.InDoubt || step.CalledPastPivot is true || (isDone && (planned.Compensation is not null || planned.Pivot is true));
            if (hasActed && !journaled.Contains((executor, step.Id)))
                found.Add((executor, step.Id, $"step {step.Id}"));
        }

        var order = source.Run.Plan.Steps.Select(step => step.Id).ToList();
        var own = source.Run.RunId;
        return
        [
            .. found
                .Where(work => stepIds.Contains(work.StepId))
                .OrderBy(work => order.IndexOf(work.StepId))
                .ThenBy(work => work.RunId != own)
                .DistinctBy(work => work.What, StringComparer.Ordinal)
                .Select(work => new RepeatedWork(work.StepId, work.RunId == own ? work.What : $"{work.What} in run {work.RunId}")),
            .. family
                .Where(run => !run.HasEnded)
                .Select(run => new RepeatedWork(null, $"the work of run {run.RunId}, which has not ended")),
            .. source.IsCutOff ? new[] { new RepeatedWork(null, "further effects, too many to list") } : [],
        ];
    }
}
