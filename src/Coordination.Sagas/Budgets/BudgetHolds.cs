using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Reports and wakes the steps that budgets hold. A refusal records the step in <c>budget_wait</c> with the budget's revision, under the budget's lock. Any later
/// raise, new period or removal therefore leaves a row with an outdated revision, which this class finds however the commits interleave.
/// </summary>
internal sealed class BudgetHolds(IUnitOfWorkFactory units, SpendLedger ledger)
{
    private const int First = 20;
    private const int Most = 5_000;

    private readonly SqlDialect sql = units.Dialect;
    private readonly string waits = units.Dialect.Table("budget_wait");
    private readonly BudgetTable budgets = new(units.Dialect);
    private readonly SpendAlerts alerts = new(units.Dialect);

    /// <summary>How many steps of each budget the next pass wakes. It doubles, so that a small raise does not replay thousands of steps at once.</summary>
    private Dictionary<string, int> next = new(StringComparer.Ordinal);

    /// <summary>Makes one pass over the budgets that hold steps. Returns the number of these steps, and whether it woke any.</summary>
    public async Task<(long Held, bool Woke)> CheckAsync(CancellationToken cancellationToken)
    {
        var holding = await units.QueryAsync(
            new Statement(
                $"""
                SELECT w.budget_id, count(*), max(CASE WHEN b.id IS NULL OR b.mode <> 'hold' OR b.revision <> w.revision OR b.period_end <= {sql.Now}
                    OR r.run_id IS NULL OR r.ended_at IS NOT NULL OR {IsPriced("w")}
                    OR NOT EXISTS (SELECT 1 FROM {sql.Table("spend_alert")} a
                      WHERE a.id = 'budget-held ' || b.id || ' ' || b.revision) THEN 1 ELSE 0 END)
                FROM {waits} w LEFT JOIN {sql.Table("budget")} b ON b.id = w.budget_id LEFT JOIN {sql.Table("run")} r
                  ON r.run_id = w.run_id GROUP BY w.budget_id
                """
            ),
            row => (Id: row.GetString(0), Steps: row.GetInt64(1), HasChanged: row.GetInt32(2) == 1),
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

    /// <summary>The step was held for an unknown price, and the list has that price or has changed since. The step then asks again.</summary>
    private string IsPriced(string wait) =>
        $"""
            ({wait}.unpriced_model IS NOT NULL AND (EXISTS (SELECT 1 FROM {sql.Table("model_price")} p
              WHERE p.model = lower({wait}.unpriced_model))
              OR {wait}.since <= (SELECT max(changed_at) FROM {sql.Table("model_price")})))
            """;

    /// <summary>Reports a budget's refusals, and wakes up to <paramref name="limit"/> of its steps. It does not lock the budget, whose revision only grows.</summary>
    private async Task<int> CheckAsync(string id, int limit, CancellationToken cancellationToken)
    {
        StatementParameter key = ("id", id, ColumnKind.Text);
        await using var work = units.Create(alone: true);
        var found = await work.QueryAsync(
            new Statement($"SELECT {BudgetTable.Columns}, {sql.Now} FROM {sql.Table("budget")} WHERE id = @id", key),
            row => budgets.Read(row).At(sql.ReadTime(row, 15)),
            cancellationToken
        );
        var budget = found is [var one] ? one : null;
        StatementParameter revision = ("revision", budget?.Revision ?? long.MaxValue, ColumnKind.Int64);
        if (budget is not null)
            await ReportAsync(work, budget, cancellationToken);
        // A call that failed waits for nothing, and neither does a run that has ended.
        var over = budget is { Mode: BudgetMode.Fail } ? "w.revision = @revision OR " : "";
        await DeleteAsync($"{over}NOT EXISTS (SELECT 1 FROM {sql.Table("run")} r WHERE r.run_id = w.run_id AND r.ended_at IS NULL)", Most);
        var woken = await DeleteAsync($"w.revision < @revision OR {IsPriced("w")}", limit);
        await work.CommitAsync(cancellationToken);
        return woken;

        // The wake-up commits with the deletion. A step that is not suspended only replays once more. A locked claim waits for a later pass.
        async Task<int> DeleteAsync(string condition, int most)
        {
            var steps = await work.QueryAsync(
                new Statement(
                    $"""
                    DELETE FROM {waits} WHERE budget_id = @id AND (run_id, step_id) IN (
                      SELECT run_id, step_id FROM {waits} w WHERE budget_id = @id AND CASE
                        WHEN {condition} THEN {Attempts.TryLock(sql, "w")} ELSE FALSE END
                      ORDER BY since LIMIT {most} {sql.ForUpdateSkipLocked})
                    RETURNING run_id, step_id
                    """,
                    key,
                    revision
                ),
                row => new WakeKey.Step(sql.ReadGuid(row, 0), row.GetString(1)),
                cancellationToken
            );
            foreach (var step in steps)
                work.Execute(step.Wake(sql));
            return steps.Count;
        }
    }

    private async Task ReportAsync(IUnitOfWork work, BudgetRow budget, CancellationToken cancellationToken)
    {
        var refused = await work.QueryAsync(
            new Statement(
                $"SELECT agent_type, unpriced_model FROM {waits} WHERE budget_id = @id AND revision = @revision ORDER BY since LIMIT 1",
                ("id", budget.Id, ColumnKind.Text),
                ("revision", budget.Revision, ColumnKind.Int64)
            ),
            row => (AgentType: row.GetString(0), Model: row.IsDBNull(1) ? null : row.GetString(1)),
            cancellationToken
        );
        if (refused is not [var (agentType, model)])
            return;
        var chain = BudgetRules.RunOf(budget.Id) is { } run
            ? (await ledger.ChainsAsync(work, [run], cancellationToken)).GetValueOrDefault(run)
            : null;
        work.Execute(
            budget.Mode == BudgetMode.Hold ? alerts.Held(budget, agentType, model, chain) : alerts.Exceeded(budget, agentType, model)
        );
    }
}
