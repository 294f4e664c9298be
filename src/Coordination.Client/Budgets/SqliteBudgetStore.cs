using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Applies <see cref="BudgetRules"/> in this process. SQLite has one writer and no logins.</summary>
internal sealed class SqliteBudgetStore(IUnitOfWorkFactory units) : BudgetStore(units)
{
    private readonly BudgetTable table = new(units.Dialect);

    protected override Sql Prices => $"SELECT model, price FROM model_price";

    protected override Sql Coverage =>
        $"""
            SELECT NULL AS agent_type, count(*) || ' ' || coalesce(max(changed_at), 0) AS prices FROM model_price
            UNION ALL SELECT substr(id, 7, instr(id, '/') - 7), NULL FROM budget WHERE period IS NOT NULL AND tenant IS NULL AND mode <> 'warn'
            """;

    public static string CostOfRun(string runId) =>
        $"""
            (WITH RECURSIVE tree (id, own) AS (
                SELECT {runId}, 1 UNION SELECT c.run_id, 0 FROM tree JOIN run_chain c ON c.origin_run_id = tree.id AND c.kind <> 'detached')
              SELECT printf('%d %d %d %d %d %d %d %d %d %d', sum(own * usd), sum(own * tokens), sum(own), sum(own * unknown), sum(own * estimated),
                sum(usd), sum(tokens), count(*), sum(unknown), sum(estimated))
              FROM (SELECT own, coalesce(s.usd, s.charged_usd) AS usd, coalesce(s.tokens, s.charged_tokens) AS tokens,
                  coalesce(s.usd, s.charged_usd) IS NULL OR s.accuracy IS 'at-least' AS unknown,
                  (s.usd IS NULL AND s.charged_usd IS NOT NULL) OR s.accuracy IS 'about' AS estimated
                FROM tree CROSS JOIN spend s ON s.run_id = tree.id AND s.state = 'ended'))
            """;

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
        var (ids, command) = (await CoveringAsync(claim, cancellationToken), claim.Command);
        await using var work = Units.Create(alone: true);
        var (now, budgets) = await BudgetTable.LockAsync(work, ids, cancellationToken);
        if (await work.QueryAsync(Attempts.IsOwned(claim), _ => 1, cancellationToken) is [])
        {
            throw new GuardFailedException(JournalStore.Fenced);
        }

        budgets.RemoveAll(budget => budget.Mode == BudgetMode.Warn);
        Sql earlier = $"""
            SELECT 1 FROM spend WHERE run_id = {command.RunId} AND outcome_seq IS NULL AND step_id = {command.StepId} AND effect_key = {key}
              AND attempt = {command.Attempt} AND epoch = {claim.Epoch} AND state = 'charged'
            """;
        if (
            budgets.Count == 0
            || ids.Contains(BudgetRules.Compensation)
            || await work.QueryAsync(earlier, _ => 1, cancellationToken) is [_, ..]
        )
        {
            return null;
        }

        var estimate = budgets.Exists(budget => budget.IsStrict) ? most : likely;
        var unsettled = await UnsettledAsync(work, command.RunId, cancellationToken);
        var refusal = budgets
            .Select(budget => unsettled.Aggregate(budget, (sum, call) => call.AddTo(sum)))
            .Select(budget => BudgetRules.Judge(budget, estimate) is { } verdict ? new ChargeRefusal(verdict, budget) : null)
            .OfType<ChargeRefusal>()
            .MinBy(one => one.Verdict, StringComparer.Ordinal);
        var reserved = refusal is null ? new Amount(estimate.Usd ?? 0, estimate.Tokens) : default;
        budgets.ForEach(budget => work.Execute(table.Write(budget with { Reserved = budget.Reserved.Plus(reserved) })));
        if (refusal is null)
        {
            var charged = string.Join(' ', budgets.Select(budget => budget.Id));
            work.Execute(
                $"""
                INSERT INTO spend (run_id, step_id, attempt, epoch, effect_key, at, state, agent_type, tenant, model, budgets, charged_usd, charged_tokens)
                VALUES ({command.RunId}, {command.StepId}, {command.Attempt}, {claim.Epoch}, {key}, {now}, 'charged', {command.AgentType},
                  {claim.Envelope.Tenant}, {model}, {charged}, {estimate.Usd}, {estimate.Tokens})
                """
            );
        }
        else if (refusal is { Verdict: not BudgetRules.Reserved, Budget: var budget })
        {
            var unpriced = refusal.IsUnpriced ? model : null;
            work.Execute(
                $"""
                INSERT INTO budget_wait (run_id, step_id, budget_id, revision, agent_type, unpriced_model, since)
                VALUES ({command.RunId}, {command.StepId}, {budget.Id}, {budget.Revision}, {command.AgentType}, {unpriced}, {now})
                ON CONFLICT DO UPDATE SET revision = excluded.revision, unpriced_model = excluded.unpriced_model
                """
            );
        }

        await work.CommitAsync(cancellationToken);
        return refusal;
    }

    public override async Task<BudgetLeft> LeftAsync(StepClaim claim, CancellationToken cancellationToken)
    {
        var (ids, usd, tokens) = (await CoveringAsync(claim, cancellationToken), Left(Sql.Raw("usd")), Left(Sql.Raw("tokens")));
        return await ReadLeftAsync(
            $"SELECT min({usd}) AS usd, min({tokens}) AS tokens FROM budget b WHERE b.id {ids:in}",
            cancellationToken
        );

        Sql Left(Sql unit) =>
            $"""
                b.limit_{unit} - CASE WHEN b.period_end <= {Sql.Now} THEN 0 ELSE b.spent_{unit} + (
                  SELECT coalesce(sum(coalesce(s.{unit}, s.charged_{unit})), 0) FROM spend s
                  WHERE NOT s.settled AND s.state <> 'void' AND (b.period IS NULL OR s.at >= b.period_start)
                    AND (s.run_id = {claim.Command.RunId} OR instr(' ' || s.budgets || ' ', ' ' || b.id || ' ') > 0)) END
                """;
    }

    /// <summary>Reads the calls that a run and its descendants have ended, and that the ledger has not settled yet.</summary>
    private static ValueTask<IReadOnlyList<EndedCall>> UnsettledAsync(IUnitOfWork work, Guid runId, CancellationToken cancellationToken) =>
        work.QueryAsync(
            $"""
            WITH RECURSIVE tree (id) AS (
                SELECT {runId} UNION SELECT c.run_id FROM tree JOIN run_chain c ON c.origin_run_id = tree.id AND c.kind <> 'detached')
            SELECT at, budgets, coalesce(usd, charged_usd, 0) AS usd, coalesce(tokens, charged_tokens, 0) AS tokens,
                coalesce(charged_usd, 0) AS charged_usd, coalesce(charged_tokens, 0) AS charged_tokens,
                coalesce(usd, charged_usd) IS NULL OR accuracy IS 'at-least' AS is_unknown
            FROM spend INDEXED BY ix_spend_unsettled WHERE NOT settled AND state = 'ended' AND run_id IN tree
            """,
            row => new EndedCall(
                row.Time("at"),
                BudgetRules.Split(row.TextOrNull("budgets")),
                new(row.Long("usd"), row.Long("tokens")),
                new(row.Long("charged_usd"), row.Long("charged_tokens")),
                row.Bool("is_unknown")
            ),
            cancellationToken
        );

    private sealed record EndedCall(DateTimeOffset At, string[] ChargedTo, Amount Spent, Amount Charged, bool IsUnknown)
    {
        /// <summary>A call without a charge, such as a voter's, counts for the budgets of the runs above it.</summary>
        public BudgetRow AddTo(BudgetRow budget) =>
            !(At < budget.PeriodStart) && (ChargedTo.Length == 0 ? budget.PeriodStart is null : ChargedTo.Contains(budget.Id))
                ? budget with
                {
                    Spent = budget.Spent.Plus(Spent),
                    // The unused part of the estimate stays reserved until it is settled, or the stored sums could exceed the limit.
                    Reserved = budget.Reserved.Minus(Charged).Plus(Charged.Minus(Spent)),
                    UnknownCalls = budget.UnknownCalls + (IsUnknown ? 1 : 0),
                }
                : budget;
    }

    private async Task<string[]> CoveringAsync(StepClaim claim, CancellationToken cancellationToken)
    {
        var ofRun = claim.Command is ExecuteCommand { Budgeted: true, RunId: var runId }
            ? await Units.QueryAsync($"SELECT budgets FROM run WHERE run_id = {runId}", row => row.TextOrNull("budgets"), cancellationToken)
            : [];
        return [.. BudgetRules.Covering(string.Concat(ofRun), claim.Command.AgentType, team: null)];
    }
}
