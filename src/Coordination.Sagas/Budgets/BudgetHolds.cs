using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Reports and wakes the steps that budgets hold. A refusal records the step in <c>budget_wait</c> with the budget's revision, under the budget's lock. Any later
/// raise, new period or removal therefore leaves a row with an outdated revision, which this class finds however the commits interleave.
/// </summary>
/// <param name="units">The store.</param>
/// <param name="ballotTimer">Returns the token of the timer at which a run asks again for a step's ballot.</param>
internal sealed class BudgetHolds(IUnitOfWorkFactory units, Func<Guid, string, Guid> ballotTimer)
{
    private const int First = 20;
    private const int Most = 5_000;

    /// <summary>The step <c>w</c> was held for an unknown price, and the list has that price or has changed since. The step then asks again.</summary>
    private static readonly Sql IsPriced = $"""
        (w.unpriced_model IS NOT NULL AND (EXISTS (SELECT 1 FROM coordination.model_price p WHERE p.model = lower(w.unpriced_model))
          OR w.since <= (SELECT max(changed_at) FROM coordination.model_price)))
        """;

    private static readonly Sql LocksClaims = Sql.Of(dialect => Attempts.TryLock(dialect, "w"));

    /// <summary>How many steps of each budget the next pass wakes. It doubles, so that a small raise does not replay thousands of steps at once.</summary>
    private Dictionary<string, int> next = new(StringComparer.Ordinal);

    /// <summary>Makes one pass over the budgets that hold steps. Returns the number of these steps, and whether it woke any.</summary>
    public async Task<(long Held, bool Woke)> CheckAsync(CancellationToken cancellationToken)
    {
        var holding = await units.QueryAsync(
            $"""
            SELECT w.budget_id, count(*) AS steps,
              max(CASE WHEN b.id IS NULL OR b.mode <> 'hold' OR b.revision <> w.revision OR b.period_end <= {Sql.Now}
                OR r.run_id IS NULL OR r.ended_at IS NOT NULL OR {IsPriced}
                OR NOT EXISTS (SELECT 1 FROM coordination.spend_alert a WHERE a.id = 'budget-held ' || b.id || ' ' || b.revision)
                THEN 1 ELSE 0 END) AS has_changed
            FROM coordination.budget_wait w LEFT JOIN coordination.budget b ON b.id = w.budget_id
            LEFT JOIN coordination.run r ON r.run_id = w.run_id GROUP BY w.budget_id
            """,
            row => (Id: row.Text("budget_id"), Steps: row.Long("steps"), HasChanged: row.Int("has_changed") == 1),
            cancellationToken
        );
        var later = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var (id, _, _) in holding.Where(budget => budget.HasChanged))
        {
            var limit = next.GetValueOrDefault(id, First);
            if (await CheckAsync(id, limit, cancellationToken) > 0)
                later[id] = Math.Min(limit * 2, Most);
        }
        next = later;
        return (holding.Sum(budget => budget.Steps), later.Count > 0);
    }

    /// <summary>Reports a budget's refusals, and wakes up to <paramref name="limit"/> of its steps. It does not lock the budget, whose revision only grows.</summary>
    private async Task<int> CheckAsync(string id, int limit, CancellationToken cancellationToken)
    {
        await using var work = units.Create(alone: true);
        var found = await work.QueryAsync(
            $"SELECT {Sql.Raw(BudgetTable.Columns)}, {Sql.Now} AS read_at FROM coordination.budget WHERE id = {id}",
            row => BudgetTable.Read(row).At(row.Time("read_at")),
            cancellationToken
        );
        var budget = found is [var one] ? one : null;
        var revision = budget?.Revision ?? long.MaxValue;
        if (budget is not null)
            await ReportAsync(work, budget, cancellationToken);
        // A call that failed waits for nothing, and neither does a run that has ended.
        var over = Sql.If(budget is { Mode: BudgetMode.Fail }, $"w.revision = {revision} OR ");
        await DeleteAsync($"{over}NOT EXISTS (SELECT 1 FROM coordination.run r WHERE r.run_id = w.run_id AND r.ended_at IS NULL)", Most);
        var woken = await DeleteAsync($"w.revision < {revision} OR {IsPriced}", limit);
        await work.CommitAsync(cancellationToken);
        return woken;

        // The wake-up commits with the deletion. A step that is not suspended only replays once more. A locked claim waits for a later pass.
        async Task<int> DeleteAsync(Sql condition, int most)
        {
            var steps = await work.QueryAsync(
                $"""
                DELETE FROM coordination.budget_wait WHERE budget_id = {id} AND (run_id, step_id) IN (
                  SELECT run_id, step_id FROM coordination.budget_wait w
                  WHERE budget_id = {id} AND CASE WHEN {condition} THEN {LocksClaims} ELSE FALSE END
                  ORDER BY since LIMIT {most:literal} {Sql.ForUpdateSkipLocked})
                RETURNING run_id, step_id, agent_type
                """,
                row => (RunId: row.Id("run_id"), StepId: row.Text("step_id"), IsBallot: row.Text("agent_type") == BallotBudgets.Waiter),
                cancellationToken
            );
            foreach (var (runId, stepId, isBallot) in steps)
            {
                if (isBallot)
                    work.MoveTimer(ballotTimer(runId, stepId), TimeSpan.Zero);
                else
                    work.Execute(new WakeKey.Step(runId, stepId).Wake(work.Dialect));
            }
            return steps.Count;
        }
    }

    private static async Task ReportAsync(IUnitOfWork work, BudgetRow budget, CancellationToken cancellationToken)
    {
        var refused = await work.QueryAsync(
            $"""
            SELECT agent_type, unpriced_model FROM coordination.budget_wait
            WHERE budget_id = {budget.Id} AND revision = {budget.Revision} ORDER BY since LIMIT 1
            """,
            row => (AgentType: row.Text("agent_type"), Model: row.TextOrNull("unpriced_model")),
            cancellationToken
        );
        if (refused is not [var (agentType, model)])
            return;
        var waiter = agentType == BallotBudgets.Waiter ? null : agentType;
        var chain = BudgetRules.RunOf(budget.Id) is { } run
            ? (await SpendLedger.ChainsAsync(work, [run], cancellationToken)).GetValueOrDefault(run)
            : null;
        work.Execute(
            budget.Mode == BudgetMode.Hold ? SpendAlerts.Held(budget, waiter, model, chain) : SpendAlerts.Exceeded(budget, waiter, model)
        );
    }
}
