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

/// <summary>
/// A worker's side of budgets. A charge is a transaction of its own: in a group commit, one busy budget would serialize all lanes. On PostgreSQL it goes through
/// functions, because teams have no right to the tables.
/// </summary>
internal sealed class Charges(IUnitOfWorkFactory units)
{
    private readonly SqlDialect sql = units.Dialect;
    private readonly BudgetTable table = new(units.Dialect);

    /// <summary>Returns the agent types that an enforcing periodic budget covers, and a text that changes with the price list.</summary>
    public async Task<(HashSet<string> AgentTypes, string Prices)> CoverageAsync(CancellationToken cancellationToken)
    {
        var rows = await units.QueryAsync(
            new Statement(
                sql.IsEmbedded
                    ? """
                    SELECT NULL, count(*) || ' ' || coalesce(max(changed_at), 0) FROM model_price
                    UNION ALL SELECT substr(id, 7, instr(id, '/') - 7), NULL FROM budget WHERE period IS NOT NULL AND mode <> 'warn'
                    """
                    : "SELECT * FROM coordination.budget_coverage()"
            ),
            row => (IsType: row.IsDBNull(1), Text: row.GetString(row.IsDBNull(1) ? 0 : 1)),
            cancellationToken
        );
        return ([.. rows.Where(row => row.IsType).Select(row => row.Text)], rows.First(row => !row.IsType).Text);
    }

    /// <summary>Reserves the estimate in all enforcing budgets of the claim, or in none. Repeating it adds nothing. Returns null if the call may be made.</summary>
    /// <param name="claim">The attempt that makes the call.</param>
    /// <param name="key">The call's effect key.</param>
    /// <param name="model">The requested model, or the tool.</param>
    /// <param name="likely">What the call is expected to cost.</param>
    /// <param name="most">What it can cost, which a strict budget charges.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="GuardFailedException">The claim is no longer this worker's.</exception>
    public async Task<ChargeRefusal?> ChargeAsync(
        StepClaim claim,
        string key,
        string model,
        Estimate likely,
        Estimate most,
        CancellationToken cancellationToken
    )
    {
        if (sql.IsEmbedded)
        {
            return await ChargeEmbeddedAsync(claim, key, model, likely, most, cancellationToken);
        }

        var refusals = await units.QueryAsync(
            new Statement(
                "SELECT * FROM coordination.charge(@claim, @epoch, @key, @model, @usd, @tokens, @most_usd, @most_tokens)",
                [
                    .. Call(claim, key, model, likely),
                    ("claim", claim.Id, ColumnKind.Uuid),
                    ("most_usd", most.Usd, ColumnKind.Int64),
                    ("most_tokens", most.Tokens, ColumnKind.Int64),
                ]
            ),
            row =>
                row.IsDBNull(1)
                    ? null
                    : new ChargeRefusal(
                        row.GetString(0),
                        new BudgetRow
                        {
                            Id = row.GetString(1),
                            Mode = default,
                            ChangedBy = "",
                            LimitUsd = row.IsDBNull(2) ? null : row.GetInt64(2),
                            LimitTokens = row.IsDBNull(3) ? null : row.GetInt64(3),
                            Spent = new(row.GetInt64(4), row.GetInt64(5)),
                            PeriodEnd = row.IsDBNull(6) ? null : sql.ReadTime(row, 6),
                            UnknownCalls = row.GetInt64(7),
                        }
                    ),
            cancellationToken
        );
        return refusals.Count == 0 ? null : refusals[0] ?? throw new GuardFailedException(JournalStore.Fenced);
    }

    private async Task<ChargeRefusal?> ChargeEmbeddedAsync(
        StepClaim claim,
        string key,
        string model,
        Estimate likely,
        Estimate most,
        CancellationToken cancellationToken
    )
    {
        var ids = await CoveringAsync(claim, cancellationToken);
        await using var work = units.Create(alone: true);
        var (now, budgets) = await table.LockAsync(work, ids, cancellationToken);
        budgets.RemoveAll(budget => budget.Mode == BudgetMode.Warn);
        var estimate = budgets.Exists(budget => budget.IsStrict) ? most : likely;
        StatementParameter[] call =
        [
            .. Call(claim, key, model, estimate),
            ("run", claim.Command.RunId, ColumnKind.Uuid),
            ("step", claim.Command.StepId, ColumnKind.Text),
            ("attempt", claim.Command.Attempt, ColumnKind.Int32),
            ("agent", claim.Command.AgentType, ColumnKind.Text),
            ("now", now, ColumnKind.Time),
        ];
        var earlier = new Statement(
            "SELECT 1 FROM spend WHERE run_id = @run AND outcome_seq IS NULL AND step_id = @step AND effect_key = @key AND attempt = @attempt AND epoch = @epoch AND state = 'charged'",
            call
        );
        if (
            budgets.Count == 0
            || ids.Contains(BudgetRules.Compensation)
            || (await work.QueryAsync(earlier, _ => 1, cancellationToken)).Count > 0
        )
        {
            return null;
        }

        var refusal = budgets
            .Select(budget => BudgetRules.Judge(budget, estimate) is { } verdict ? new ChargeRefusal(verdict, budget) : null)
            .OfType<ChargeRefusal>()
            .MinBy(one => one.Verdict, StringComparer.Ordinal);
        var reserved = refusal is null ? new Amount(estimate.Usd ?? 0, estimate.Tokens) : default;
        budgets.ForEach(budget => work.Execute(table.Write(budget with { Reserved = budget.Reserved.Plus(reserved) })));
        if (refusal is null)
        {
            work.Execute(
                new Statement(
                    """
                    INSERT INTO spend (run_id, step_id, attempt, epoch, effect_key, at, state, agent_type, tenant, model, budgets, charged_usd, charged_tokens)
                    VALUES (@run, @step, @attempt, @epoch, @key, @now, 'charged', @agent, @tenant, @model, @budgets, @usd, @tokens)
                    """,
                    [
                        .. call,
                        ("tenant", claim.Envelope.Tenant, ColumnKind.Text),
                        ("budgets", string.Join(' ', budgets.Select(budget => budget.Id)), ColumnKind.Text),
                    ]
                )
            );
        }
        else if (refusal.Verdict != BudgetRules.Reserved)
        {
            work.Execute(
                new Statement(
                    $"""
                    INSERT INTO budget_wait (run_id, step_id, budget_id, revision, agent_type, unpriced_model, since)
                    VALUES (@run, @step, @budget, @revision, @agent, {(refusal.IsUnpriced ? "@model" : "NULL")}, @now)
                    ON CONFLICT DO UPDATE SET revision = excluded.revision, unpriced_model = excluded.unpriced_model
                    """,
                    [.. call, ("budget", refusal.Budget.Id, ColumnKind.Text), ("revision", refusal.Budget.Revision, ColumnKind.Int64)]
                )
            );
        }

        await work.CommitAsync(cancellationToken);
        return refusal;
    }

    /// <summary>Returns what the tightest budget of the claim has left.</summary>
    public async Task<BudgetLeft> LeftAsync(StepClaim claim, CancellationToken cancellationToken)
    {
        var statement = sql.IsEmbedded
            ? new Statement(
                $"SELECT min({Left("usd")}), min({Left("tokens")}) FROM budget b WHERE {sql.AnyOf("b.id", "@ids")}",
                ("ids", await CoveringAsync(claim, cancellationToken), ColumnKind.Text),
                ("run", claim.Command.RunId, ColumnKind.Uuid)
            )
            : new Statement(
                "SELECT * FROM coordination.budget_left(@claim, @epoch)",
                ("claim", claim.Id, ColumnKind.Uuid),
                ("epoch", claim.Epoch, ColumnKind.Int64)
            );
        var left = await units.QueryAsync(
            statement,
            row => new BudgetLeft(
                row.IsDBNull(0) ? null : Money.Usd(Math.Max(0, row.GetInt64(0))),
                row.IsDBNull(1) ? null : Math.Max(0, row.GetInt64(1))
            ),
            cancellationToken
        );
        return left[0];

        string Left(string unit) =>
            $"""
                b.limit_{unit} - CASE WHEN b.period_end <= {sql.Now} THEN 0 ELSE b.spent_{unit} + (
                  SELECT coalesce(sum(coalesce(s.{unit}, s.charged_{unit})), 0) FROM spend s
                  WHERE NOT s.settled AND s.state <> 'void' AND (b.period IS NULL OR s.at >= b.period_start)
                    AND (s.run_id = @run OR instr(' ' || s.budgets || ' ', ' ' || b.id || ' ') > 0)) END
                """;
    }

    private async Task<string[]> CoveringAsync(StepClaim claim, CancellationToken cancellationToken)
    {
        var ofRun = claim.Command is ExecuteCommand { Budgeted: true }
            ? await units.QueryAsync(
                new Statement("SELECT coalesce(budgets, '') FROM run WHERE run_id = @run", ("run", claim.Command.RunId, ColumnKind.Uuid)),
                row => row.GetString(0),
                cancellationToken
            )
            : [];
        return [.. BudgetRules.Covering(string.Concat(ofRun), claim.Command.AgentType, team: null)];
    }

    private static StatementParameter[] Call(StepClaim claim, string key, string model, Estimate estimate) =>
        [
            ("epoch", claim.Epoch, ColumnKind.Int64),
            ("key", key, ColumnKind.Text),
            ("model", Text.Bounded(model, 100), ColumnKind.Text),
            ("usd", estimate.Usd, ColumnKind.Int64),
            ("tokens", estimate.Tokens, ColumnKind.Int64),
        ];
}
