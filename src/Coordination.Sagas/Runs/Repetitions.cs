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
        var order = source.Run.Plan.Steps.Select(step => step.Id).ToList();
        var own = source.Run.RunId;
        return
        [
            .. Find(source)
                .Where(work => stepIds.Contains(work.StepId))
                .OrderBy(work => order.IndexOf(work.StepId))
                .ThenBy(work => work.RunId != own)
                .DistinctBy(work => work.What, StringComparer.Ordinal)
                .Select(work => new RepeatedWork(
                    work.StepId,
                    work.RunId == own ? work.What : $"{work.What} in run {work.RunId}",
                    work.IsOfChild
                )),
            .. source
                .Related.Where(run => run.TopStepId is null && !run.HasEnded)
                .Select(run => new RepeatedWork(null, $"the work of run {run.RunId}, which has not ended")),
            .. source.IsCutOff ? new[] { new RepeatedWork(null, "further effects, too many to list") } : [],
        ];
    }

    private static IEnumerable<Work> Find(RerunSource source)
    {
        var runs = source.Related.ToDictionary(run => run.RunId);
        HashSet<(Guid RunId, string StepId)> journaled = [];
        foreach (var (runId, stepId, tool) in source.Effects)
        {
            var work = OfChild(runs.GetValueOrDefault(runId), tool) ?? new Work(runId, stepId, $"{tool} (step {stepId})");
            journaled.UnionWith([(runId, stepId), (work.RunId, work.StepId)]);
            yield return work;
        }
        foreach (var (run, step) in source.Related.SelectMany(run => run.Steps, (run, step) => (run, step)))
        {
            // Undos leave a record as it is.
            if (step.Status == StepStatus.Compensated && source.Writers.Contains((run.RunId, step.Id)))
                yield return OfChild(run, "shared records") ?? new Work(run.RunId, step.Id, $"shared records (step {step.Id})");
            if (step is { Status: StepStatus.Compensated } or { IsReversed: true } || !run.Planned.TryGetValue(step.Id, out var planned))
                continue;
            // A reused step stands in for the run that executed it, which retention may have deleted.
            var (executor, isDone) = (step.ReusedFrom ?? run.RunId, step.CompletedAs is not null);
            if (isDone && planned.HasRecords)
                yield return OfChild(run, "shared records") ?? new Work(executor, step.Id, $"shared records (step {step.Id})");
            // An agent without a journal records no effects, but the plan shows that the step has some.
            var hasActed = step.InDoubt || step.CalledPastPivot is true || (isDone && planned.HasEffects);
            if (hasActed && !journaled.Contains((executor, step.Id)))
                yield return OfChild(run, $"step {step.Id}") ?? new Work(executor, step.Id, $"step {step.Id}");
        }
        foreach (var run in source.Related.Where(run => !run.HasEnded))
        {
            if (OfChild(run, $"the work of run {run.RunId}") is { } work)
                yield return work with
                {
                    What = $"{work.What}, which has not ended",
                };
        }
    }

    /// <summary>Attributes a descendant's work to the step that would start it again. Returns null for any other run.</summary>
    private static Work? OfChild(RelatedRun? run, string what) =>
        run is { TopStepId: { } top } ? new Work(run.TopRunId, top, $"{what} (child run of step {top})", IsOfChild: true) : null;

    private sealed record Work(Guid RunId, string StepId, string What, bool IsOfChild = false);
}
