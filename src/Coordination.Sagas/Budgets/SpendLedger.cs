using Coordination.Persistence;
using Coordination.Workers;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Settles the calls in the table <c>spend</c>. One transaction replaces their estimates in the budgets with their outcomes, and adds them to the sums by day, run
/// and chain, so all sums agree at every moment. A call whose attempt is over without an outcome keeps its estimate; a charge without an intent is voided.
/// </summary>
internal sealed class SpendLedger(IUnitOfWorkFactory units, KnownTeams teams)
{
    private const int Batch = 500;
    private const string SumColumns = "usd, tokens, calls, unknown_calls, estimated_calls";
    private static readonly Sql Sums = Sql.Raw(SumColumns);
    private static readonly Sql Added = Sql.Raw(
        string.Join(", ", SumColumns.Split(", ").Select(sum => $"{sum} = sums.{sum} + excluded.{sum}"))
    );

    private readonly BudgetTable budgets = new(units.Dialect);

    /// <summary>Settles one batch of the calls after an id. Returns the last id if more may follow, otherwise null.</summary>
    /// <param name="after">The id at which the previous batch ended.</param>
    /// <param name="skipLocked">Leaves out the calls of budgets that another transaction keeps locked, so that one team cannot block the ledger.</param>
    /// <param name="cancellationToken">Cancels.</param>
    public async Task<long?> SettleAsync(long after, bool skipLocked, CancellationToken cancellationToken)
    {
        var known = (await teams.GetAsync(cancellationToken)).Values;
        await using var work = units.Create(alone: true);
        await work.SetLocalAsync([("lock_timeout", "2s"), ("jit", "off")], cancellationToken);
        await budgets.LockLedgerAsync(work, cancellationToken);
        var batch = await ReadAsync(work, after, known, cancellationToken);
        if (batch.Count == 0)
            return null;
        string[] ids = [.. batch.SelectMany(call => call.Budgets).Distinct(StringComparer.Ordinal)];
        // Charges wait while their budgets are locked, so everything else is read first.
        var parents = await ParentsAsync(work, batch, cancellationToken);
        var chains = await ChainsAsync(work, [.. batch.Select(call => call.ChainId).Distinct()], cancellationToken);
        var lockedRuns = await LockedRunsAsync(work, [.. batch.SelectMany(RunsOf).Distinct()], cancellationToken);
        var (now, locked) = await BudgetTable.LockAsync(work, ids, cancellationToken, skipLocked);
        var blocked = skipLocked
            ? (await ExistingAsync(work, ids, cancellationToken)).Except(locked.Select(budget => budget.Id)).ToHashSet()
            : [];
        var calls = batch.Where(call => !blocked.Overlaps(call.Budgets) && !RunsOf(call).Any(lockedRuns.Contains)).ToList();
        var paid = calls.FindAll(call => call.Spend.Calls > 0);

        var covered = calls
            .SelectMany(call => call.Budgets.Distinct(StringComparer.Ordinal), (call, id) => (call, id))
            .ToLookup(one => one.id, one => one.call, StringComparer.Ordinal);
        var settled = locked.ConvertAll(budget => Settled(budget, covered[budget.Id]));
        settled.ForEach(budget => work.Execute(budgets.Write(budget)));
        settled.ForEach(budget => Alert(work, budget));
        foreach (var day in paid.GroupBy(call => call.Axes))
            work.Execute(AddToDay(day.Key, Sum(day)));
        AddToRuns(work, paid, parents);
        AddToChains(work, paid, chains, now);
        work.Execute($"DELETE FROM coordination.spend WHERE id {Ids(calls.Except(paid)):in}");
        foreach (var ofType in paid.GroupBy(call => call.Axes.AgentType))
            work.Execute(
                $"UPDATE coordination.spend SET settled = TRUE, state = 'ended', agent_type = {ofType.Key} WHERE id {Ids(ofType):in}"
            );
        await work.CommitAsync(cancellationToken);
        return batch.Count == Batch ? batch[^1].Id : null;

        IEnumerable<Guid> RunsOf(Call call) => WithAncestors(call.RunId, parents).Append(call.ChainId);
    }

    /// <summary>Locks the costs of runs, and returns the runs whose costs another transaction has locked. Their calls wait for a later pass.</summary>
    private static ValueTask<IReadOnlyList<Guid>> LockedRunsAsync(IUnitOfWork work, Guid[] runs, CancellationToken cancellationToken)
    {
        Sql costs = $"SELECT run_id, scope FROM coordination.run_cost WHERE run_id {runs:in}";
        return work.QueryAsync(
            $"WITH unlocked AS MATERIALIZED ({costs} {Sql.ForUpdateSkipLocked}) {costs} EXCEPT SELECT run_id, scope FROM unlocked",
            row => row.Id("run_id"),
            cancellationToken
        );
    }

    private static HashSet<Guid> WithAncestors(Guid run, Dictionary<Guid, Guid> parents)
    {
        var seen = new HashSet<Guid>();
        // An id that is used again after its run's retention could close a cycle.
        while (seen.Add(run))
            run = parents.GetValueOrDefault(run, run);
        return seen;
    }

    /// <summary>A call counts in the period in which it was charged or begun.</summary>
    private static BudgetRow Settled(BudgetRow budget, IEnumerable<Call> calls) =>
        calls
            .Where(call => !(call.At < budget.PeriodStart || call.At >= budget.PeriodEnd))
            .Aggregate(
                budget,
                (sum, call) =>
                    sum with
                    {
                        Spent = sum.Spent.Plus(new(call.Spend.MicroUsd, call.Spend.Tokens)),
                        Reserved = call.ChargedTo.Contains(budget.Id) ? sum.Reserved.Minus(call.Charged) : sum.Reserved,
                        UnknownCalls = sum.UnknownCalls + call.Spend.UnknownCalls,
                    }
            );

    private static void Alert(IUnitOfWork work, BudgetRow budget)
    {
        if (budget.Mode == BudgetMode.Warn && budget.HasReached(100))
            work.Execute(SpendAlerts.Exceeded(budget, agentType: null, unpricedModel: null));
        else if (budget.HasReached(80))
            work.Execute(SpendAlerts.Warning(budget));
    }

    /// <summary>Reads the parent of each run whose total includes one of the calls.</summary>
    private static async Task<Dictionary<Guid, Guid>> ParentsAsync(
        IUnitOfWork work,
        IEnumerable<Call> calls,
        CancellationToken cancellationToken
    ) =>
        (
            await work.QueryAsync(
                $"""
                WITH RECURSIVE above (run_id, origin_run_id) AS (
                  SELECT run_id, origin_run_id FROM coordination.run_chain
                    WHERE run_id {calls.Select(call => call.RunId).Distinct():in} AND kind <> 'detached'
                  UNION SELECT c.run_id, c.origin_run_id FROM above JOIN coordination.run_chain c ON c.run_id = above.origin_run_id
                    AND c.kind <> 'detached')
                SELECT run_id, origin_run_id FROM above
                """,
                row => KeyValuePair.Create(row.Id("run_id"), row.Id("origin_run_id")),
                cancellationToken
            )
        ).ToDictionary();

    private void AddToRuns(IUnitOfWork work, List<Call> calls, Dictionary<Guid, Guid> parents)
    {
        var totals = new Dictionary<Guid, Spend>();
        foreach (var run in calls.GroupBy(call => call.RunId))
        {
            var own = Sum(run);
            work.Execute(AddToRun(run.Key, "own", own));
            foreach (var id in WithAncestors(run.Key, parents))
                totals[id] = totals.GetValueOrDefault(id, Spend.None).Plus(own);
        }
        foreach (var (id, total) in totals)
            work.Execute(AddToRun(id, "total", total));
    }

    private void AddToChains(IUnitOfWork work, List<Call> calls, Dictionary<Guid, Spend> before, DateTimeOffset now)
    {
        foreach (var chain in calls.GroupBy(call => call.ChainId))
        {
            work.Execute(AddToRun(chain.Key, "chain", Sum(chain)));
            var sum = before.GetValueOrDefault(chain.Key, Spend.None).Plus(Sum(chain));
            // Calls from before an upgrade are settled too, and need no alert.
            if (
                (sum.MicroUsd > SpendAlerts.ExpensiveChain.Usd || sum.Tokens > SpendAlerts.ExpensiveChain.Tokens)
                && chain.Last().At > now.AddDays(-1)
            )
                work.Execute(SpendAlerts.Expensive(chain.Key, chain.Last().Axes.AgentType, sum));
        }
    }

    /// <summary>Reads the settled cost of chains.</summary>
    public static async Task<Dictionary<Guid, Spend>> ChainsAsync(IUnitOfWork work, Guid[] chains, CancellationToken cancellationToken) =>
        (
            await work.QueryAsync(
                $"SELECT run_id, {Sums} FROM coordination.run_cost WHERE run_id {chains:in} AND scope = 'chain'",
                row =>
                    KeyValuePair.Create(
                        row.Id("run_id"),
                        new Spend(
                            row.Long("usd"),
                            row.Long("tokens"),
                            row.Long("calls"),
                            row.Long("unknown_calls"),
                            row.Long("estimated_calls")
                        )
                    ),
                cancellationToken
            )
        ).ToDictionary();

    private static ValueTask<IReadOnlyList<string>> ExistingAsync(IUnitOfWork work, string[] ids, CancellationToken cancellationToken) =>
        work.QueryAsync($"SELECT id FROM coordination.budget WHERE id {ids:in}", row => row.Text("id"), cancellationToken);

    private static async Task<IReadOnlyList<Call>> ReadAsync(
        IUnitOfWork work,
        long after,
        IEnumerable<Team> known,
        CancellationToken cancellationToken
    )
    {
        var isRunning = Sql.Of(dialect => Attempts.IsRunning(dialect, "s"));
        // A ballot that no run has opened has a tenant and a requester of its own.
        Sql ballot = $"coordination.ballot b WHERE b.ballot_id = s.run_id";
        return await work.QueryAsync(
            $"""
            WITH due AS MATERIALIZED (
              SELECT * FROM coordination.spend s WHERE NOT settled AND id > {after} AND (state IN ('ended', 'void') OR NOT {isRunning})
              ORDER BY id LIMIT {Batch:literal} {Sql.ForUpdateSkipLocked}),
            typed AS MATERIALIZED (
              SELECT due.*, COALESCE(agent_type,
                (SELECT v.agent_type FROM coordination.coord_v1_steps v WHERE v.run_id = due.run_id AND v.step_id = due.step_id),
                CASE WHEN step_id LIKE 'vote-_~%' THEN substr(step_id, 8) END, 'unknown') AS type FROM due)
            SELECT s.id, s.run_id, s.at, s.state, s.type, s.model, s.budgets AS charged_to, s.charged_usd, s.charged_tokens, s.usd, s.tokens,
              s.accuracy, COALESCE(c.chain_id, s.run_id) AS chain_id, r.budgets AS run_budgets, COALESCE(t.owner, '') AS owner,
              COALESCE(s.tenant, r.tenant, (SELECT b.tenant FROM {ballot}), 'unknown') AS tenant,
              COALESCE(c.requester, r.requester, (SELECT b.requester FROM {ballot}), '') AS requester
            FROM typed s LEFT JOIN coordination.run_chain c ON c.run_id = s.run_id
            LEFT JOIN coordination.run r ON r.run_id = CASE WHEN c.kind = 'ballot' THEN c.origin_run_id
              WHEN s.step_id NOT LIKE '%~%' THEN s.run_id END
            LEFT JOIN coordination.agent_type t ON t.agent_type = s.type
            ORDER BY s.id
            """,
            row => ReadCall(row, known),
            cancellationToken
        );
    }

    private static Call ReadCall(Row row, IEnumerable<Team> known)
    {
        var (at, type, chargedTo) = (row.Time("at"), row.Text("type"), BudgetRules.Split(row.TextOrNull("charged_to")));
        var team = known.FirstOrDefault(one => one.Types.Contains(type, StringComparer.Ordinal))?.Name;
        return new Call(
            row.Long("id"),
            row.Id("run_id"),
            row.Id("chain_id"),
            at,
            new Axes(
                BudgetRules.PeriodAt(BudgetPeriod.Day, at).Start,
                row.Text("tenant"),
                team ?? "",
                type,
                row.Text("owner"),
                row.Text("requester"),
                row.TextOrNull("model") ?? "unknown"
            ),
            [.. BudgetRules.Covering(row.TextOrNull("run_budgets"), type, team), .. chargedTo],
            chargedTo,
            new Amount(row.LongOrNull("charged_usd") ?? 0, row.LongOrNull("charged_tokens") ?? 0),
            row.Text("state") is "charged" or "void" ? Spend.None : SpendOf(row)
        );
    }

    /// <summary>Returns what a paid call adds to the sums, from its row in <c>spend</c>. Without an outcome, its estimate counts.</summary>
    public static Spend SpendOf(Row call)
    {
        var (usd, accuracy) = (call.LongOrNull("usd") ?? call.LongOrNull("charged_usd"), call.TextOrNull("accuracy"));
        return new Spend(
            usd ?? 0,
            call.LongOrNull("tokens") ?? call.LongOrNull("charged_tokens") ?? 0,
            1,
            usd is null || accuracy == "at-least" ? 1 : 0,
            (call.IsNull("usd") && usd is not null) || accuracy == "about" ? 1 : 0
        );
    }

    private static Sql AddToDay(Axes axes, Spend spend) =>
        $"""
            INSERT INTO coordination.spend_day AS sums (day, tenant, team, agent_type, owner, requester, model, {Sums})
            VALUES ({axes.Day}, {axes.Tenant}, {axes.Team}, {axes.AgentType}, {axes.Owner}, {axes.Requester}, {axes.Model}, {Values(spend)})
            ON CONFLICT (day, tenant, team, agent_type, owner, requester, model) DO UPDATE SET {Added}
            """;

    private Statement AddToRun(Guid runId, string scope, Spend spend)
    {
        Sql add = $"""
            INSERT INTO coordination.run_cost AS sums (run_id, scope, {Sums}, changed_at)
            VALUES ({runId}, {scope}, {Values(spend)}, {Sql.Now})
            ON CONFLICT (run_id, scope) DO UPDATE SET {Added}, changed_at = excluded.changed_at
            """;
        return add.For(units.Dialect) with { IsAppended = true };
    }

    private static Sql Values(Spend spend) =>
        $"{spend.MicroUsd}, {spend.Tokens}, {spend.Calls}, {spend.UnknownCalls}, {spend.EstimatedCalls}";

    private static IEnumerable<long> Ids(IEnumerable<Call> calls) => calls.Select(call => call.Id);

    private static Spend Sum(IEnumerable<Call> calls) => calls.Aggregate(Spend.None, (sum, call) => sum.Plus(call.Spend));

    private sealed record Axes(
        DateTimeOffset Day,
        string Tenant,
        string Team,
        string AgentType,
        string Owner,
        string Requester,
        string Model
    );

    /// <summary>A call with the budgets that cover it now, and those in which its estimate is reserved.</summary>
    private sealed record Call(
        long Id,
        Guid RunId,
        Guid ChainId,
        DateTimeOffset At,
        Axes Axes,
        string[] Budgets,
        string[] ChargedTo,
        Amount Charged,
        Spend Spend
    );
}
