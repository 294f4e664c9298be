using Coordination.Faults.Checker;
using Npgsql;

namespace Coordination.Faults.Budgets;

/// <summary>Reads the calls from the journal and the shape of the work from runs and ballots, and so without the ledger that it is compared with.</summary>
internal static class BudgetEvidenceReader
{
    private const string Sums = "cost_micro_usd, tokens, calls, unknown_calls, estimated_calls";
    private const string State = "SELECT id, limit_usd, spent_usd, reserved_usd FROM";

    private const string Calls = """
        SELECT i.run_id, c.agent_type, to_char(i.at AT TIME ZONE 'UTC', 'YYYY-MM-DD'),
          (i.run_id, i.effect_key, i.attempt, i.epoch) IN (SELECT run_id, effect_key, attempt, epoch FROM faults.charge), o.cost_micro_usd, o.input_tokens + o.output_tokens
        FROM coordination.effect_journal i JOIN coordination.step_claim c USING (run_id, step_id, attempt)
        LEFT JOIN LATERAL (SELECT * FROM coordination.effect_journal n WHERE n.run_id = i.run_id AND n.seq > i.seq AND n.effect_key = i.effect_key
          AND n.kind IN ('intent', 'outcome') ORDER BY n.seq LIMIT 1) o ON o.kind = 'outcome' AND o.attempt = i.attempt AND o.epoch = i.epoch
        WHERE i.kind = 'intent' AND i.tool LIKE 'model@%'
        """;

    private const string Unused = """
        SELECT EXISTS (SELECT FROM coordination.spend s WHERE s.id = c.id) FROM faults.charge c WHERE NOT EXISTS (SELECT FROM coordination.effect_journal j
          WHERE j.kind = 'intent' AND j.run_id = c.run_id AND j.effect_key = c.effect_key AND j.attempt = c.attempt AND j.epoch = c.epoch)
        """;

    /// <param name="lead">The submission that has caused all runs that the suite has not submitted.</param>
    public static async Task<BudgetEvidence> ReadAsync(
        NpgsqlDataSource source,
        IReadOnlyList<Submission> submitted,
        Submission lead,
        CancellationToken ct
    )
    {
        await using var store = await Moment.OfAsync(source, ct);
        var sources = await store.RowsAsync(
            $"""
            SELECT r.run_id, c.parent_run_id, r.name FROM coordination.run r LEFT JOIN coordination.coord_v1_children c USING (run_id)
            UNION ALL SELECT ballot_id, run_id, '{Tariff.Small}' FROM coordination.ballot
            """,
            row => (Id: row.GetGuid(0), Parent: row.GetFieldValue<Guid?>(1), Model: row.GetString(2)),
            ct
        );
        return new BudgetEvidence
        {
            Sources = sources.ToDictionary(
                one => one.Id,
                one => new Source(submitted.FirstOrDefault(root => root.RunId == (one.Parent ?? one.Id), lead), one.Parent, one.Model)
            ),
            Calls = await store.RowsAsync(
                Calls,
                row => new ModelCall(
                    row.GetGuid(0),
                    row.GetString(1),
                    row.GetString(2),
                    row.GetBoolean(3),
                    row.GetFieldValue<long?>(4),
                    row.GetFieldValue<long?>(5)
                ),
                ct
            ),
            States = await store.RowsAsync($"{State} faults.budget", StateOf, ct),
            Final = await store.RowsAsync($"{State} coordination.budget", StateOf, ct),
            Bills = [],
            UnusedCharges = await store.RowsAsync(Unused, row => row.GetBoolean(0), ct),
            Spend = await store.RowsAsync(
                $"SELECT {Sums}, to_char(day AT TIME ZONE 'UTC', 'YYYY-MM-DD'), tenant, team, agent_type, owner, requester, model FROM coordination.coord_v1_spend",
                row =>
                    (
                        new Axes(
                            row.GetString(5),
                            row.GetString(6),
                            row[7] as string,
                            row.GetString(8),
                            row[9] as string,
                            row[10] as string,
                            row.GetString(11)
                        ),
                        CostOf(row)
                    ),
                ct
            ),
            RunCosts = (
                await store.RowsAsync(
                    $"SELECT {Sums}, run_id, scope FROM coordination.coord_v1_run_costs",
                    row => KeyValuePair.Create((row.GetGuid(5), row.GetString(6)), CostOf(row)),
                    ct
                )
            ).ToDictionary(),
        };
    }

    private static BudgetState StateOf(NpgsqlDataReader row) => new(row.GetString(0), row.GetInt64(1), row.GetInt64(2), row.GetInt64(3));

    private static Cost CostOf(NpgsqlDataReader row) =>
        new(row.GetInt64(0), row.GetInt64(1), row.GetInt64(2), row.GetInt64(3), row.GetInt64(4));
}
