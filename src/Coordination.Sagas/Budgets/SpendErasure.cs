using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>Moves spend from its requester to the requester "erased", and removes fairness keys from their budgets. Every total stays the same.</summary>
internal static class SpendErasure
{
    private static readonly string[] Sums = ["usd", "tokens", "calls", "unknown_calls", "estimated_calls"];
    private static readonly Sql Insert =
        $"INSERT INTO coordination.spend_day AS sums (day, tenant, team, agent_type, owner, requester, model, {Each(sum => sum)})";
    private static readonly Sql OrAdd =
        $"ON CONFLICT (day, tenant, team, agent_type, owner, requester, model) DO UPDATE SET {Each(sum => $"{sum} = sums.{sum} + excluded.{sum}")}";

    /// <summary>Moves the settled calls of runs and ballots. The ledger settles the others later, under the new requester.</summary>
    public static async Task EraseAsync(
        IUnitOfWork work,
        IReadOnlyList<Guid> runs,
        IReadOnlyList<Guid> ballots,
        string? tenant,
        CancellationToken cancellationToken
    )
    {
        Sql these = $"{runs.Concat(ballots):in}";
        work.Execute($"UPDATE coordination.run_chain SET requester = {Erased.Text} WHERE run_id {these}");
        var ofRuns = await work.QueryAsync(
            $"SELECT budgets FROM coordination.run WHERE run_id {runs:in} AND budgets IS NOT NULL",
            row => BudgetRules.Split(row.Text("budgets")),
            cancellationToken
        );
        EraseKeys(work, ofRuns.SelectMany(ids => ids).Where(Customer.IsKeyBudget));
        work.Execute($"UPDATE coordination.budget SET changed_by = {Erased.Text} WHERE id {runs.Select(BudgetRules.OfRun):in}");
        if (await work.QueryAsync($"SELECT 1 FROM coordination.spend WHERE run_id {these} LIMIT 1", _ => 1, cancellationToken) is [])
            return;

        await new BudgetTable(work.Dialect).LockLedgerAsync(work, cancellationToken);
        var calls = await work.QueryAsync(
            $"""
            SELECT s.settled, s.at, s.agent_type, s.model, s.usd, s.tokens, s.charged_usd, s.charged_tokens, s.accuracy,
              COALESCE(c.requester, r.requester, (SELECT b.requester FROM coordination.ballot b WHERE b.ballot_id = s.run_id),
                {Erased.Text}) AS requester
            FROM coordination.spend s LEFT JOIN coordination.run_chain c ON c.run_id = s.run_id LEFT JOIN coordination.run r ON r.run_id = s.run_id
            WHERE s.run_id {these} AND s.state IN ('begun', 'ended')
            """,
            row =>
                (
                    Axes: (
                        Day: BudgetRules.PeriodAt(BudgetPeriod.Day, row.Time("at")).Start,
                        Agent: row.TextOrNull("agent_type") ?? "unknown",
                        Requester: row.Text("requester"),
                        Model: row.TextOrNull("model") ?? "unknown"
                    ),
                    Spend: SpendLedger.SpendOf(row),
                    IsSettled: row.Bool("settled")
                ),
            cancellationToken
        );
        var isSettled = calls.Where(call => call.Axes.Requester != Erased.Text).ToLookup(call => call.IsSettled);
        foreach (var group in isSettled[false].GroupBy(call => (call.Axes.Day, call.Axes.Requester), call => call.Spend.MicroUsd))
            KeepForLimits(
                work,
                group.Key.Requester,
                $"SELECT {group.Key.Day} AS day, {tenant ?? "unknown"} AS tenant, {group.Sum()} AS usd"
            );
        foreach (var group in isSettled[true].GroupBy(call => call.Axes, call => call.Spend))
        {
            var (day, agent, requester, model) = group.Key;
            Sql rows = $"day = {day} AND tenant = {tenant} AND agent_type = {agent} AND requester = {requester} AND model = {model}";
            await MoveAsync(work, requester, rows, group.Aggregate(Spend.None, (sum, call) => sum.Plus(call)), cancellationToken);
        }
    }

    /// <summary>Moves all spend of a requester, also that of runs which retention has deleted. Without tenants, it covers all of them.</summary>
    public static async Task EraseRequesterAsync(
        IUnitOfWork work,
        string requester,
        IEnumerable<string>? tenants,
        CancellationToken cancellationToken
    )
    {
        await new BudgetTable(work.Dialect).LockLedgerAsync(work, cancellationToken);
        var ofTenants = Sql.If(tenants is not null, $"AND tenant {tenants ?? []:in}");
        MoveWhole(work, requester, $"requester = {requester} AND requester <> {Erased.Text} {ofTenants}");
        // The key of a caller's runs is its name by default.
        Sql named = $"SELECT id FROM coordination.budget WHERE fairness_key = {requester} {ofTenants}";
        EraseKeys(work, await work.QueryAsync(named, row => row.Text("id"), cancellationToken));
    }

    /// <summary>Writes the budgets in the order of their ids, in which charges lock them. The empty key names nobody.</summary>
    private static void EraseKeys(IUnitOfWork work, IEnumerable<string> budgets)
    {
        foreach (var id in budgets.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
            work.Execute($"UPDATE coordination.budget SET fairness_key = NULL WHERE id = {id} AND fairness_key <> ''");
    }

    private static async Task MoveAsync(IUnitOfWork work, string caller, Sql rows, Spend spend, CancellationToken cancellationToken)
    {
        var calls = await work.QueryAsync(
            $"SELECT calls FROM coordination.spend_day WHERE {rows}",
            row => row.Long("calls"),
            cancellationToken
        );
        // Several rows mean that the agent's team or owner changed on that day. A call does not record them, so the rows move whole.
        if (calls is not [var total] || total <= spend.Calls)
        {
            MoveWhole(work, caller, rows);
            return;
        }

        KeepForLimits(work, caller, $"SELECT day, tenant, {spend.MicroUsd} AS usd FROM coordination.spend_day WHERE {rows}");
        foreach (var (requester, sign) in new (Sql, long)[] { ($"{Erased.Text}", 1), ($"requester", -1) })
        {
            work.Execute(
                $"""
                {Insert} SELECT day, tenant, team, agent_type, owner, {requester}, model,
                  {sign * spend.MicroUsd}, {sign * spend.Tokens}, {sign * spend.Calls},
                  {sign * spend.UnknownCalls}, {sign * spend.EstimatedCalls}
                FROM coordination.spend_day WHERE {rows} {OrAdd}
                """
            );
        }
    }

    /// <summary>Lets today's spend still count for the caller's admission limit, under a digest that retention deletes after the day's end.</summary>
    private static void KeepForLimits(IUnitOfWork work, string caller, Sql moved) =>
        work.Execute(
            $"""
            INSERT INTO coordination.admission_erased_spend AS kept (day, tenant, caller, usd)
            SELECT day, tenant, {AdmissionRules.DigestOf(caller)}, sum(usd) FROM ({moved}) AS moved
            WHERE day > {-TimeSpan.FromDays(1):fromNow} AND usd > 0 GROUP BY day, tenant
            ON CONFLICT (day, tenant, caller) DO UPDATE SET usd = kept.usd + excluded.usd
            """
        );

    private static void MoveWhole(IUnitOfWork work, string caller, Sql rows)
    {
        KeepForLimits(work, caller, $"SELECT day, tenant, usd FROM coordination.spend_day WHERE {rows}");
        work.Execute(
            $"{Insert} SELECT day, tenant, team, agent_type, owner, {Erased.Text}, model, {Each(sum => sum)} FROM coordination.spend_day WHERE {rows} {OrAdd}"
        );
        work.Execute($"DELETE FROM coordination.spend_day WHERE {rows}");
    }

    private static Sql Each(Func<string, string> write) => Sql.Raw(string.Join(", ", Sums.Select(write)));
}
