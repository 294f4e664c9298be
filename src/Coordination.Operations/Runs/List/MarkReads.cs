using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Operations;

/// <summary>Reads the marks of runs, and the recent runs of a plan.</summary>
internal sealed class MarkReads(IQueries link)
{
    /// <summary>The search for a good run ends after this many completed runs.</summary>
    private const int MaxCandidates = 500;
    private readonly SqlDialect sql = link.Dialect;

    /// <summary>Returns the marks of those runs that have any: the recorded ones, which need no monitor, and those that the run list has added.</summary>
    public async Task<IReadOnlyDictionary<Guid, IReadOnlyList<RunMark>>> OfAsync(Guid[] runs, CancellationToken cancellationToken)
    {
        var recorded = await RecordedAsync(runs, await StepActivity.ReadAsync(link, runs, cancellationToken), cancellationToken);
        var listed = await link.QueryAsync(
            new Statement(
                $"SELECT run_id, marks FROM {sql.Table("monitor_run")} WHERE {sql.AnyOf("run_id", "@runs")} AND marks IS NOT NULL",
                ("runs", runs, ColumnKind.Uuid)
            ),
            row => (RunId: sql.ReadGuid(row, 0), Marks: RunMarks.Parse(row.GetString(1))!),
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
            new Statement(
                $"SELECT run_id, step_id, detail FROM {sql.Table("coord_v1_history")} WHERE {sql.AnyOf("run_id", "@runs")} "
                    + $"AND event = '{HistoryEvents.StepCompleted}' AND detail LIKE '%\"forgotten\":%' ORDER BY id",
                ("runs", runs, ColumnKind.Uuid)
            ),
            row => (RunId: sql.ReadGuid(row, 0), StepId: row.Text(1), Detail: row.Json(2)!.Value),
            cancellationToken
        );
        return forgotten
            .Where(entry => entry.Detail.TryGetProperty("forgotten", out _))
            .Select(entry => (entry.RunId, Mark: Forgotten(entry.StepId, entry.Detail.GetProperty("forgotten"))))
            .Concat(activities.SelectMany(run => run.SelectMany(MarkRules.Of).Select(mark => (RunId: run.Key, Mark: mark))))
            .ToLookup(one => one.RunId, one => one.Mark);
    }

    /// <summary>Returns the newest completed runs of a tenant's plan, newest first.</summary>
    public Task<IReadOnlyList<Guid>> CompletedAsync(string tenant, string name, int limit, CancellationToken cancellationToken) =>
        link.QueryAsync(
            new Statement(Completed(limit), ("tenant", tenant, ColumnKind.Text), ("name", name, ColumnKind.Text)),
            row => sql.ReadGuid(row, 0),
            cancellationToken
        );

    /// <summary>Returns the newest other run of this tenant and plan that completed without a mark. A viewer of one run may see the other.</summary>
    public async Task<Guid?> GoodRunAsync(RunSummary run, CancellationToken cancellationToken) =>
        await link.QueryAsync(
            new Statement(
                $"SELECT run_id FROM ({Completed(MaxCandidates)}) r WHERE marks IS NULL AND run_id <> @run ORDER BY accepted_at DESC LIMIT 1",
                ("tenant", run.Tenant, ColumnKind.Text),
                ("name", run.Name, ColumnKind.Text),
                ("run", run.RunId, ColumnKind.Uuid)
            ),
            row => sql.ReadGuid(row, 0),
            cancellationToken
        )
            is [var good]
            ? good
            : null;

    private string Completed(int limit) =>
        $"SELECT run_id, accepted_at, marks FROM {sql.Table("monitor_run")} WHERE tenant = @tenant AND name = @name AND status = 'completed' "
        + $"ORDER BY accepted_at DESC LIMIT {limit}";

    private static RunMark Forgotten(string? stepId, JsonElement text) =>
        new(RunMarks.Diverged, stepId, Text.Bounded($"The step resumed, and {JsonText.Of(text)}.", 400));
}
