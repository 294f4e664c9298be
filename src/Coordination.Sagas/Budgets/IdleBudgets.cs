using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>Deletes the budgets that a rule has given to customers who have been idle since. Their next run creates them again.</summary>
internal sealed class IdleBudgets(IUnitOfWorkFactory units)
{
    private const int Batch = 1_000;

    /// <summary>Handles one batch. Returns whether more may follow.</summary>
    public async Task<bool> RemoveAsync(TimeSpan keep, CancellationToken cancellationToken)
    {
        var idleFor = keep > 2 * CustomerBudgetStore.TouchAfter ? keep : 2 * CustomerBudgetStore.TouchAfter;
        Sql isIdle = $"""
            changed_at < (SELECT {-idleFor:fromNow}) AND period_end < {Sql.Now}
              AND rule IN (SELECT id FROM coordination.budget_rule WHERE prefix IS NOT NULL)
            """;
        var idle = await units.QueryAsync(
            $"SELECT id FROM coordination.budget WHERE {isIdle} LIMIT {Batch:literal}",
            row => row.Text("id"),
            cancellationToken
        );
        if (idle.Count == 0)
            return false;
        // A run that sleeps for months would have no limit afterwards if its budget were gone.
        var ofRuns = await units.QueryAsync(
            $"SELECT DISTINCT budgets FROM coordination.run WHERE ended_at IS NULL AND budgets IS NOT NULL",
            row => BudgetRules.Split(row.Text("budgets")),
            cancellationToken
        );
        var needed = idle.Intersect(ofRuns.SelectMany(ids => ids), StringComparer.Ordinal).ToList();
        await using var work = units.Create(alone: true);
        var (_, locked) = await BudgetTable.LockAsync(work, idle, cancellationToken, skipLocked: true);
        var ids = locked.ConvertAll(budget => budget.Id);
        work.Execute($"UPDATE coordination.budget SET changed_at = {Sql.Now} WHERE id {ids.Intersect(needed, StringComparer.Ordinal):in}");
        work.Execute($"DELETE FROM coordination.budget WHERE id {ids:in} AND {isIdle}");
        await work.CommitAsync(cancellationToken);
        return ids.Count == Batch;
    }
}
