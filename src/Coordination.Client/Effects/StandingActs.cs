using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Reads what a run and its descendants have done and no compensation has reversed: effects that are done or in doubt, and detached runs. Teams may not read
/// these tables, so PostgreSQL has the same query in the function <c>standing_acts</c>.
/// </summary>
internal static class StandingActs
{
    private const int MaxListed = 100;

    public static Sql Query(SqlDialect sql, Guid runId)
    {
        if (!sql.IsSqlite)
        {
            return $"SELECT * FROM coordination.standing_acts({runId}) LIMIT {MaxListed + 1}";
        }

        return $"""
            WITH RECURSIVE tree (id) AS (SELECT {runId} UNION SELECT c.run_id FROM tree JOIN run_child c ON c.parent_run_id = tree.id)
            SELECT * FROM (SELECT e.run_id, e.step_id, e.tool, e.status FROM tree JOIN effect e ON e.run_id = tree.id
              WHERE NOT e.compensating AND e.class <> 'pure' AND e.status NOT IN ('failed', 'retryable', 'notdone')
                AND NOT EXISTS (SELECT 1 FROM run_history h WHERE h.run_id = e.run_id AND h.step_id = e.step_id AND h.type = 'step-compensated')
              ORDER BY e.created_at, e.effect_key)
            UNION ALL
            SELECT c.run_id, NULL AS step_id, NULL AS tool, NULL AS status FROM tree JOIN run_chain c ON c.origin_run_id = tree.id WHERE c.kind = 'detached'
            LIMIT {MaxListed + 1}
            """;
    }

    public static async Task<IReadOnlyList<string>> ReadAsync(IUnitOfWorkFactory units, Guid runId, CancellationToken cancellationToken)
    {
        var acts = await units.QueryAsync(Query(units.Dialect, runId), row => Describe(row, runId), cancellationToken);
        return acts.Count > MaxListed ? [.. acts.Take(MaxListed), "and more, which `coordination effects list` shows"] : acts;
    }

    public static string Describe(Row row, Guid runId)
    {
        var actor = row.Id("run_id");
        if (row.TextOrNull("tool") is not { } tool)
        {
            return $"detached run {actor}";
        }

        var outcome = row.Text("status") == "succeeded" ? "done" : "in doubt";
        return Text.Bounded($"{row.Text("step_id")}: {tool}", 200)
            + (actor == runId ? $" ({outcome})" : $" ({outcome}, in child run {actor})");
    }
}
