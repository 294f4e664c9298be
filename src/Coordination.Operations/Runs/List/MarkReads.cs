using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Operations;

/// <summary>Reads the marks of runs, and the recent runs of a plan.</summary>
internal sealed class MarkReads(IQueries link)
{
    /// <summary>The search for a good run ends after this many completed runs.</summary>
    private const int MaxCandidates = 500;
    private static readonly Sql IsStepCompleted = Sql.Raw($"event = '{HistoryEvents.StepCompleted}'");

    /// <summary>Returns the marks of those runs that have any: the recorded ones, which need no monitor, and those that the run list has added.</summary>
    public async Task<IReadOnlyDictionary<Guid, IReadOnlyList<RunMark>>> OfAsync(Guid[] runs, CancellationToken cancellationToken)
    {
        var recorded = await RecordedAsync(runs, await StepActivity.ReadAsync(link, runs, cancellationToken), cancellationToken);
        var listed = await link.QueryAsync(
            $"SELECT run_id, marks FROM coordination.monitor_run WHERE run_id {runs:in} AND marks IS NOT NULL",
            row => (RunId: row.Id("run_id"), Marks: RunMarks.Parse(row.Text("marks"))!),
            cancellationToken
        );
        return recorded
            .Select(run => (RunId: run.Key, Marks: (IReadOnlyList<RunMark>)[.. run]))
            .Concat(listed)
            .GroupBy(run => run.RunId, run => run.Marks)
            .ToDictionary(run => run.Key, run => RunMarks.Bounded(run.SelectMany(marks => marks))!);
    }

    /// <summary>Returns the marks that follow from the runs' own journals and histories.</summary>
    public async Task<ILookup<Guid, RunMark>> RecordedAsync(
        Guid[] runs,
        ILookup<Guid, StepActivity> activities,
        CancellationToken cancellationToken
    )
    {
        var forgotten = await link.QueryAsync(
            $"""
            SELECT run_id, step_id, detail FROM coordination.coord_v1_history
            WHERE run_id {runs:in} AND {IsStepCompleted} AND detail LIKE '%"forgotten":%' ORDER BY id
            """,
            row => (RunId: row.Id("run_id"), StepId: row.TextOrNull("step_id"), Detail: row.JsonOrNull("detail")!.Value),
            cancellationToken
        );
        return forgotten
            .Where(entry => entry.Detail.TryGetProperty("forgotten", out var text) && JsonText.Of(text) != Erased.Text)
            .Select(entry => (entry.RunId, Mark: Forgotten(entry.StepId, entry.Detail.GetProperty("forgotten"))))
            .Concat(activities.SelectMany(run => run.SelectMany(MarkRules.Of).Select(mark => (RunId: run.Key, Mark: mark))))
            .ToLookup(one => one.RunId, one => one.Mark);
    }

    /// <summary>Returns the newest completed runs of a tenant's plan that are not erased, newest first.</summary>
    public Task<IReadOnlyList<Guid>> CompletedAsync(string tenant, string name, int limit, CancellationToken cancellationToken) =>
        link.QueryAsync(Completed(tenant, name, limit), row => row.Id("run_id"), cancellationToken);

    /// <summary>Returns the newest other run of this tenant and plan that completed without a mark. A viewer of one run may see the other.</summary>
    public async Task<Guid?> GoodRunAsync(RunSummary run, CancellationToken cancellationToken)
    {
        var candidates = Completed(run.Tenant, run.Name, MaxCandidates);
        var found = await link.QueryAsync(
            $"SELECT run_id FROM ({candidates}) r WHERE marks IS NULL AND run_id <> {run.RunId} ORDER BY accepted_at DESC LIMIT 1",
            row => row.Id("run_id"),
            cancellationToken
        );
        return found is [var good] ? good : null;
    }

    private static Sql Completed(string tenant, string name, int count)
    {
        var limit = Sql.Raw($"{count}");
        return $"""
            SELECT run_id, accepted_at, marks FROM coordination.monitor_run WHERE tenant = {tenant} AND name = {name} AND status = 'completed'
              AND requester <> {Erased.Text}
            ORDER BY accepted_at DESC LIMIT {limit}
            """;
    }

    private static RunMark Forgotten(string? stepId, JsonElement text) =>
        new(RunMarks.Diverged, stepId, Text.Bounded($"The step resumed, and {JsonText.Of(text)}.", 400));
}
