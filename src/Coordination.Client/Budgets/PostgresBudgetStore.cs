using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Calls functions that apply the rules, because teams have no right to the tables.</summary>
internal sealed class PostgresBudgetStore(IUnitOfWorkFactory units) : BudgetStore(units)
{
    protected override Sql Prices => $"SELECT model, price FROM coordination.model_prices()";

    protected override Sql Coverage => $"SELECT agent_type, prices FROM coordination.budget_coverage()";

    public override async Task<ChargeRefusal?> ChargeAsync(
        StepClaim claim,
        string key,
        string model,
        Estimate likely,
        Estimate most,
        CancellationToken cancellationToken
    )
    {
        model = Text.Bounded(model, 100);
        var refusals = await Units.QueryAsync(
            $"SELECT * FROM coordination.charge({claim.Id}, {claim.Epoch}, {key}, {model}, {likely.Usd}, {likely.Tokens}, {most.Usd}, {most.Tokens})",
            row => row.IsNull("budget_id") ? null : new ChargeRefusal(row.Text("verdict"), ReadBudget(row)),
            cancellationToken
        );
        return refusals.Count == 0 ? null : refusals[0] ?? throw new GuardFailedException(JournalStore.Fenced);
    }

    public override Task<BudgetLeft> LeftAsync(StepClaim claim, CancellationToken cancellationToken) =>
        ReadLeftAsync($"SELECT usd, tokens FROM coordination.budget_left({claim.Id}, {claim.Epoch})", cancellationToken);

    private static BudgetRow ReadBudget(Row row) =>
        new()
        {
            Id = row.Text("budget_id"),
            Mode = default,
            ChangedBy = "",
            LimitUsd = row.LongOrNull("limit_usd"),
            LimitTokens = row.LongOrNull("limit_tokens"),
            Spent = new(row.Long("spent_usd"), row.Long("spent_tokens")),
            PeriodEnd = row.TimeOrNull("period_end"),
            UnknownCalls = row.Long("unknown_calls"),
        };
}
