using Npgsql;

namespace Coordination.Host.Budgets;

/// <summary>Tells a person who waits for a run when a budget begins to hold it.</summary>
internal sealed class HoldReporter(IQueries database, Guid runId, Action<string> print)
{
    private IReadOnlyList<HoldingBudget> reported = [];
    private bool mayRead = true;

    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        if (!mayRead)
            return;
        try
        {
            var holds = await new BudgetViews(database).HoldsAsync(runId, cancellationToken);
            foreach (var hold in holds.Except(reported))
                print(hold.Lines());
            reported = holds;
        }
        catch (PostgresException refused) when (refused.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            // A team may wait for its run, but may not read or raise budgets.
            mayRead = false;
        }
    }
}
