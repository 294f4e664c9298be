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

    private readonly SqlDialect sql = reads.Dialect;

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

    private Task<IReadOnlyList<Descendant>> LevelAsync(RunFile file, Guid[] parents, int limit, CancellationToken cancellationToken)
    {
        var (children, moment) = (sql.Table("coord_v1_children"), file.Moment);
        var known = $"tenant = @tenant{(moment is null ? "" : " AND accepted_at <= @moment")}";
        return reads.QueryAsync(
            new Statement(
                $"""
                SELECT parent_run_id, run_id, parent_step_id, call, name, status, accepted_at, ended_at,
                  (SELECT count(*) FROM {children} WHERE parent_run_id = listed.run_id AND {known}),
                  {(moment is null ? BudgetStore.CostOfRun(sql, "listed.run_id") : "NULL")}
                FROM (SELECT * FROM {children} WHERE {sql.AnyOf("parent_run_id", "@parents")} AND {known}
                  ORDER BY accepted_at, run_id LIMIT {limit}) AS listed
                ORDER BY accepted_at, run_id
                """,
                [
                    ("parents", parents, ColumnKind.Uuid),
                    ("tenant", file.Run.Tenant, ColumnKind.Text),
                    .. moment is null ? Array.Empty<StatementParameter>() : [("moment", moment, ColumnKind.Time)],
                ]
            ),
            row =>
            {
                var ended = sql.Time(row, 7);
                var run = new ChildView(
                    sql.ReadGuid(row, 1),
                    row.GetString(2),
                    row.Text(3),
                    row.GetString(4),
                    RunTreeReads.Status(row.GetString(5), ended, moment),
                    sql.ReadTime(row, 6),
                    ended > moment ? null : ended
                );
                return new Descendant(sql.ReadGuid(row, 0), run, row.GetInt64(8), moment is null ? RunCost.Parse(row.Text(9)).Total : null);
            },
            cancellationToken
        );
    }
}
