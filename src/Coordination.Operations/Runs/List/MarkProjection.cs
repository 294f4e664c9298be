using System.Diagnostics;

namespace Coordination.Operations;

/// <summary>Computes the marks for the run list. What is usual comes from a cached sample of the newest completed runs of each tenant's plan.</summary>
internal sealed class MarkProjection(IQueries link, ProjectionReads sources)
{
    private const int SampleSize = 50;
    private const int MaxCachedUsages = 200_000;
    private static readonly TimeSpan SampleLifetime = TimeSpan.FromMinutes(1);

    private readonly MarkReads reads = new(link);
    private readonly Dictionary<(string Tenant, string Name), ILookup<string?, Usage>> samples = [];
    private readonly Stopwatch cacheAge = Stopwatch.StartNew();
    private int cachedUsages;

    public async Task<ILookup<Guid, RunMark>> OfAsync(IReadOnlyList<RunSource> runs, CancellationToken cancellationToken)
    {
        Guid[] ids = [.. runs.Select(run => run.RunId)];
        var activities = await StepActivity.ReadAsync(link, ids, cancellationToken);
        var recorded = await reads.RecordedAsync(ids, activities, cancellationToken);
        var marks = recorded.SelectMany(run => run.Select(mark => (RunId: run.Key, Mark: mark))).ToList();
        var tiny = new HashSet<(Guid RunId, string StepId)>();
        var plans = runs.Where(run => !run.IsErased)
            .Select(run => (Run: run, Used: MarkRules.UsageOf(run.Steps, activities[run.RunId])))
            .Where(one => one.Used.Any(MarkRules.NeedsSample))
            .GroupBy(one => (one.Run.Tenant, one.Run.Name));
        foreach (var plan in plans)
        {
            if (await SampleAsync(plan.Key, cancellationToken) is not { } sample)
                continue;
            foreach (var (run, used) in plan)
            {
                marks.AddRange(MarkRules.Outliers(used, sample).Select(mark => (run.RunId, mark)));
                tiny.UnionWith(used.Where(step => MarkRules.MayBeBlank(step, sample)).Select(step => (run.RunId, step.StepId!)));
            }
        }
        foreach (var run in tiny.GroupBy(step => step.RunId, step => step.StepId))
            marks.AddRange((await BlankAsync(run.Key, [.. run], cancellationToken)).Select(step => (run.Key, MarkRules.BlankOutput(step))));
        return marks.ToLookup(one => one.RunId, one => one.Mark);
    }

    /// <summary>Returns null while the plan has too few runs. That is not cached, so marking begins as soon as it can.</summary>
    private async Task<ILookup<string?, Usage>?> SampleAsync((string Tenant, string Name) plan, CancellationToken cancellationToken)
    {
        if (cacheAge.Elapsed > SampleLifetime || cachedUsages > MaxCachedUsages)
        {
            samples.Clear();
            cachedUsages = 0;
            cacheAge.Restart();
        }
        if (samples.TryGetValue(plan, out var cached))
            return cached;
        Guid[] ids = [.. await reads.CompletedAsync(plan.Tenant, plan.Name, SampleSize, cancellationToken)];
        if (ids.Length < MarkRules.MinSample)
            return null;
        var activities = await StepActivity.ReadAsync(link, ids, cancellationToken);
        var runs = await sources.SourcesAsync(ids, cancellationToken);
        var usages = runs.SelectMany(run => MarkRules.UsageOf(run.Steps, activities[run.RunId])).ToList();
        cachedUsages += usages.Count;
        return samples[plan] = usages.ToLookup(used => used.StepId, StringComparer.Ordinal);
    }

    private async Task<IEnumerable<string>> BlankAsync(Guid runId, string[] steps, CancellationToken cancellationToken)
    {
        var content = await link.QueryAsync(
            $"SELECT content FROM coordination.whole_run WHERE run_id = {runId}",
            row => StoredContent.Parse(row.TextOrNull("content")),
            cancellationToken
        );
        return steps.Where(step => content is [var all] && all.GetValueOrDefault(step)?.Output is { } output && MarkRules.IsBlank(output));
    }
}
