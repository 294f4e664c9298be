using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Calls functions that apply the rules, because teams have no right to the tables.</summary>
internal sealed class PostgresBudgetStore(IUnitOfWorkFactory units) : BudgetStore(units)
{
    // The calls of a batch lock their budgets one after another, which could deadlock. The lock timeout ends such a wait long before the
    // server would choose a victim, and each call then waits separately.
    private const string ChargeAll = """
        SELECT c.*, r.n FROM (
            SELECT * FROM unnest(@claims, @epochs, @keys, @models, @usd, @tokens, @most_usd, @most_tokens)
              WITH ORDINALITY AS u(claim, epoch, key, model, usd, tokens, most_usd, most_tokens, n)
            WHERE set_config('lock_timeout', '100', TRUE) IS NOT NULL OFFSET 0) AS r
        CROSS JOIN LATERAL coordination.charge(r.claim, r.epoch, r.key, r.model, r.usd, r.tokens, r.most_usd, r.most_tokens) AS c
        """;

    private BatchedQuery<Charge, ChargeRefusal?> Charges =>
        LazyInitializer.EnsureInitialized(ref field!, () => new(ChargeAsync, ChargeAsync));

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
        var refusals = await Charges.QueryAsync(new Charge(claim, key, Text.Bounded(model, 100), likely, most), cancellationToken);
        return refusals.Count == 0 ? null : refusals[0] ?? throw new GuardFailedException(JournalStore.Fenced);
    }

    public override Task<BudgetLeft> LeftAsync(StepClaim claim, CancellationToken cancellationToken) =>
        ReadLeftAsync($"SELECT usd, tokens FROM coordination.budget_left({claim.Id}, {claim.Epoch})", cancellationToken);

    private Task<IReadOnlyList<ChargeRefusal?>> ChargeAsync(Charge charge, CancellationToken cancellationToken)
    {
        var (claim, key, model, likely, most) = charge;
        return Units.QueryAsync(
            $"SELECT * FROM coordination.charge({claim.Id}, {claim.Epoch}, {key}, {model}, {likely.Usd}, {likely.Tokens}, {most.Usd}, {most.Tokens})",
            ReadRefusal,
            cancellationToken
        );
    }

    private Task<IReadOnlyList<(int, ChargeRefusal?)>> ChargeAsync(IReadOnlyList<Charge> charges)
    {
        T[] Column<T>(Func<Charge, T> value) => [.. charges.Select(value)];
        return Units.QueryAsync(
            new Statement(
                ChargeAll,
                ("claims", Column(charge => charge.Claim.Id), ColumnKind.Uuid),
                ("epochs", Column(charge => charge.Claim.Epoch), ColumnKind.Int64),
                ("keys", Column(charge => charge.Key), ColumnKind.Text),
                ("models", Column(charge => charge.Model), ColumnKind.Text),
                ("usd", Column(charge => charge.Likely.Usd), ColumnKind.Int64),
                ("tokens", Column(charge => charge.Likely.Tokens), ColumnKind.Int64),
                ("most_usd", Column(charge => charge.Most.Usd), ColumnKind.Int64),
                ("most_tokens", Column(charge => charge.Most.Tokens), ColumnKind.Int64)
            ),
            Units.Dialect.ByName(row => ((int)row.Long("n") - 1, ReadRefusal(row)))
        );
    }

    /// <summary>Returns null for a claim that is no longer this worker's.</summary>
    private static ChargeRefusal? ReadRefusal(Row row) => row.IsNull("budget_id") ? null : new(row.Text("verdict"), ReadBudget(row));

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

    private sealed record Charge(StepClaim Claim, string Key, string Model, Estimate Likely, Estimate Most);
}
