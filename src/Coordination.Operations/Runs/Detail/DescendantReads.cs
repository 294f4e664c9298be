using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>The runs below a run, level by level: at most 200 runs on five levels.</summary>
internal sealed record Descendants(IReadOnlyList<Descendant> Rows);

/// <summary>A run below another.</summary>
/// <param name="ParentRunId">The run whose step started it.</param>
/// <param name="Run">The run.</param>
/// <param name="Children">How many child runs it has, listed or not.</param>
/// <param name="Cost">Its cost with its own child runs; null for an earlier state.</param>
internal sealed record Descendant(Guid ParentRunId, ChildView Run, long Children, Spend? Cost);

/// <summary>Reads a run's tree for its timeline, with one query for each level.</summary>
internal sealed class DescendantReads(Reads reads)
{
    private const int MaxRuns = 200;
    private const int MaxLevels = 5;

    public async Task<Descendants> OfAsync(RunFile file, CancellationToken cancellationToken)
    {
        var rows = new List<Descendant>();
        Guid[] parents = [file.Run.RunId];
        for (var level = 0; level < MaxLevels && parents.Length > 0 && rows.Count < MaxRuns; level++)
        {
            // A wide first level leaves room for the levels below it.
            var found = await LevelAsync(file, parents, Math.Min(MaxRuns / 2, MaxRuns - rows.Count), cancellationToken);
            rows.AddRange(found);
            parents = [.. found.Where(row => row.Children > 0).Select(row => row.Run.RunId)];
        }
        return new Descendants(rows);
    }

    private Task<IReadOnlyList<Descendant>> LevelAsync(RunFile file, Guid[] parents, int count, CancellationToken cancellationToken)
    {
        var (moment, limit) = (file.Moment, Sql.Raw($"{count}"));
        var until = Sql.If(moment is not null, $" AND accepted_at <= {moment}");
        Sql known = $"tenant = {file.Run.Tenant}{until}";
        var cost = Sql.Of(dialect => moment is null ? BudgetStore.CostOfRun(dialect, "listed.run_id") : "NULL");
        return reads.QueryAsync(
            $"""
            SELECT parent_run_id, run_id, parent_step_id, call, name, status, accepted_at, ended_at,
              (SELECT count(*) FROM coordination.coord_v1_children WHERE parent_run_id = listed.run_id AND {known}) AS children, {cost} AS costs
            FROM (SELECT * FROM coordination.coord_v1_children WHERE parent_run_id {parents:in} AND {known}
              ORDER BY accepted_at, run_id LIMIT {limit}) AS listed
            ORDER BY accepted_at, run_id
            """,
            row => new Descendant(
                row.Id("parent_run_id"),
                RunTreeReads.ReadChild(row, moment),
                row.Long("children"),
                moment is null ? RunCost.Parse(row.TextOrNull("costs")).Total : null
            ),
            cancellationToken
        );
    }
}
