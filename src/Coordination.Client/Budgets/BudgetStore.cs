using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>A budget's refusal of a call.</summary>
/// <param name="Verdict">From <see cref="BudgetRules.Judge"/>.</param>
/// <param name="Budget">The budget with its limits and settled use.</param>
internal sealed record ChargeRefusal(string Verdict, BudgetRow Budget)
{
    public bool Fails => Verdict.StartsWith("fail", StringComparison.Ordinal);
    public bool IsUnpriced => Verdict.EndsWith("-unpriced", StringComparison.Ordinal);
}

/// <summary>Prices, and a worker's side of budgets. Charges never join a group commit, where one busy budget would serialize all lanes.</summary>
internal abstract class BudgetStore(IUnitOfWorkFactory units)
{
    public static BudgetStore Of(IUnitOfWorkFactory units) =>
        units.Dialect.IsSqlite ? new SqliteBudgetStore(units) : new PostgresBudgetStore(units);

    /// <summary>Returns an expression for the current cost of a run, including unsettled calls. <see cref="RunCost.Parse"/> reads its value.</summary>
    public static string CostOfRun(SqlDialect sql, string runId) =>
        sql.IsSqlite ? SqliteBudgetStore.CostOfRun(runId) : $"coordination.cost_of_run({runId})";

    protected IUnitOfWorkFactory Units => units;

    /// <summary>Has the columns <c>model</c> and <c>price</c>.</summary>
    protected abstract Sql Prices { get; }

    /// <summary>Has one row with the price list's version in <c>prices</c>, and one with <c>agent_type</c> for each covered type.</summary>
    protected abstract Sql Coverage { get; }

    /// <summary>Adds or replaces prices, which are JSON, in one transaction.</summary>
    public static void SetPrices(IUnitOfWork work, IEnumerable<(string Model, string Price)> prices, string by)
    {
        foreach (var (model, price) in prices)
        {
            work.Execute(
                $"""
                INSERT INTO coordination.model_price (model, price, changed_at, changed_by) VALUES ({model}, {price}, {Sql.Now}, {by})
                ON CONFLICT (model) DO UPDATE SET price = excluded.price, changed_at = excluded.changed_at, changed_by = excluded.changed_by
                """
            );
        }
    }

    public Task<IReadOnlyList<(string Model, string Price)>> PricesAsync(CancellationToken cancellationToken) =>
        units.QueryAsync(Prices, row => (row.Text("model"), row.Text("price")), cancellationToken);

    /// <summary>Returns the agent types that an enforcing budget of their own or of their team covers, and a text that changes with the price list.</summary>
    public async Task<(HashSet<string> AgentTypes, string Prices)> CoverageAsync(CancellationToken cancellationToken)
    {
        var rows = await units.QueryAsync(
            Coverage,
            row => (Type: row.TextOrNull("agent_type"), Prices: row.TextOrNull("prices")),
            cancellationToken
        );
        return ([.. rows.Select(row => row.Type).OfType<string>()], rows.Select(row => row.Prices).OfType<string>().First());
    }

    /// <summary>Reserves the estimate in all enforcing budgets of the claim, or in none. Repeating it adds nothing. Returns null if the call may be made.</summary>
    /// <param name="claim">The attempt that makes the call.</param>
    /// <param name="key">The call's effect key.</param>
    /// <param name="model">The requested model, or the tool.</param>
    /// <param name="likely">What the call is expected to cost.</param>
    /// <param name="most">What it can cost, which a strict budget charges.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="GuardFailedException">The claim is no longer this worker's.</exception>
    public abstract Task<ChargeRefusal?> ChargeAsync(
        StepClaim claim,
        string key,
        string model,
        Estimate likely,
        Estimate most,
        CancellationToken cancellationToken
    );

    /// <summary>Returns what the tightest budget of the claim has left.</summary>
    public abstract Task<BudgetLeft> LeftAsync(StepClaim claim, CancellationToken cancellationToken);

    /// <summary>Runs a query with one row and the columns <c>usd</c> and <c>tokens</c>.</summary>
    protected async Task<BudgetLeft> ReadLeftAsync(Sql query, CancellationToken cancellationToken)
    {
        var left = await units.QueryAsync(
            query,
            row => new BudgetLeft(
                row.LongOrNull("usd") is { } usd ? Money.Usd(Math.Max(0, usd)) : null,
                row.LongOrNull("tokens") is { } tokens ? Math.Max(0, tokens) : null
            ),
            cancellationToken
        );
        return left[0];
    }
}
