using Coordination.Persistence;

namespace Coordination.Sagas.Consensus;

/// <summary>
/// Keeps a run from opening a ballot while a strict budget is used up. The votes of an open ballot are never refused, because a missing vote would change
/// the outcome. A held ballot is not stored: its run asks again when the budget changes.
/// </summary>
internal static class BallotBudgets
{
    /// <summary>Stands for the agent type in <c>budget_wait</c>. No agent type can have this name.</summary>
    public const string Waiter = "(ballot)";

    /// <summary>Returns the budget that refuses the ballot, and records the refusal; null if the ballot may be opened.</summary>
    public static async Task<BudgetRow?> RefusalAsync(
        IUnitOfWork work,
        BallotOpening opening,
        IEnumerable<Team> teams,
        CancellationToken cancellationToken
    )
    {
        if (opening is not { RunId: { } runId, StepId: { } stepId })
            return null;
        var found = await work.QueryAsync(
            $"SELECT budgets, COALESCE(tree_root_id, run_id) AS root FROM coordination.run WHERE run_id = {runId}",
            row => (Ids: BudgetRules.Split(row.TextOrNull("budgets")), Root: row.Id("root")),
            cancellationToken
        );
        if (found is not [var (ofRun, root)] || ofRun.Contains(BudgetRules.Compensation))
            return null;
        var votersOf = (
            from seat in opening.Seats
            let voter = seat.Elector.Voter
            from id in BudgetRules.Covering(ofRun: null, voter, teams.FirstOrDefault(team => team.Types.Contains(voter))?.Name)
            select (id, voter)
        ).ToLookup(one => one.id, one => one.voter, StringComparer.Ordinal);
        string[] ids = [.. ofRun, .. votersOf.Select(voters => voters.Key)];
        // The mode "fail" sorts before "hold".
        var strict = await work.QueryAsync(
            $"SELECT id FROM coordination.budget WHERE id {ids:in} AND is_strict AND mode <> 'warn' ORDER BY mode, id",
            row => row.Text("id"),
            cancellationToken
        );
        foreach (var id in strict)
        {
            var calls = votersOf.Contains(id) ? (Sql)$"s.agent_type {votersOf[id]:in}" : InTreeOf(BudgetRules.RunOf(id) ?? root);
            if (await ReadAsync(work, id, calls, cancellationToken) is not { } budget || !budget.HasReached(100))
                continue;
            work.Execute(
                $"""
                INSERT INTO coordination.budget_wait (run_id, step_id, budget_id, revision, agent_type, since)
                VALUES ({runId}, {stepId}, {id}, {budget.Revision}, {Waiter}, {Sql.Now})
                ON CONFLICT (run_id, step_id, budget_id) DO UPDATE SET revision = excluded.revision
                """
            );
            return budget;
        }
        return null;
    }

    private static Sql InTreeOf(Guid runId) =>
        $"""
            s.run_id IN (WITH RECURSIVE tree (id) AS (
                SELECT {runId} UNION SELECT c.run_id FROM tree JOIN coordination.run_chain c ON c.origin_run_id = tree.id)
              SELECT id FROM tree)
            """;

    /// <summary>Reads a budget together with the calls that have ended and are not settled yet, such as the votes of the previous ballot.</summary>
    private static async Task<BudgetRow?> ReadAsync(IUnitOfWork work, string id, Sql calls, CancellationToken cancellationToken)
    {
        Sql unsettled = $"""
            FROM coordination.spend s WHERE NOT s.settled AND s.state = 'ended' AND (b.period IS NULL OR s.at >= b.period_start) AND {calls}
            """;
        var budgets = await work.QueryAsync(
            $"""
            SELECT {Sql.Raw(BudgetTable.Columns)}, {Sql.Now} AS read_at,
              (SELECT CAST(COALESCE(sum(COALESCE(s.usd, s.charged_usd)), 0) AS bigint) {unsettled}) AS late_usd,
              (SELECT CAST(COALESCE(sum(COALESCE(s.tokens, s.charged_tokens)), 0) AS bigint) {unsettled}) AS late_tokens
            FROM coordination.budget b WHERE b.id = {id}
            """,
            row =>
            {
                var budget = BudgetTable.Read(row);
                var spent = budget.Spent.Plus(new(row.Long("late_usd"), row.Long("late_tokens")));
                return (budget with { Spent = spent }).At(row.Time("read_at"));
            },
            cancellationToken
        );
        return budgets is [var one] ? one : null;
    }
}
