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
    private const string Sums = "usd, tokens, calls, unknown_calls, estimated_calls";

    private readonly SqlDialect sql = units.Dialect;
    private readonly BudgetTable budgets = new(units.Dialect);
    private readonly SpendAlerts alerts = new(units.Dialect);
    private readonly OptionalTables tables = new(units.Dialect);

    /// <summary>Settles one batch of the calls after an id. Returns the last id if more may follow, otherwise null.</summary>
    /// <param name="after">The id at which the previous batch ended.</param>
    /// <param name="skipLocked">Leaves out the calls of budgets that another transaction keeps locked, so that one team cannot block the ledger.</param>
    /// <param name="cancellationToken">Cancels.</param>
    public async Task<long?> SettleAsync(long after, bool skipLocked, CancellationToken cancellationToken)
    {
        var known = (await teams.GetAsync(cancellationToken)).Values;
        await using var work = units.Create(alone: true);
        if (!sql.IsSqlite)
            await work.QueryAsync(
                new Statement("SELECT set_config('lock_timeout', '2s', TRUE), set_config('jit', 'off', TRUE)"),
                _ => 1,
                cancellationToken
            );
        await budgets.LockLedgerAsync(work, cancellationToken);
        var batch = await ReadAsync(work, after, known, cancellationToken);
        if (batch.Count == 0)
            return null;
        string[] ids = [.. batch.SelectMany(call => call.Budgets).Distinct(StringComparer.Ordinal)];
        // Charges wait while their budgets are locked, so everything else is read first.
        var parents = await ParentsAsync(work, batch, cancellationToken);
        var chains = await ChainsAsync(work, [.. batch.Select(call => call.ChainId).Distinct()], cancellationToken);
        var lockedRuns = await LockedRunsAsync(work, [.. batch.SelectMany(RunsOf).Distinct()], cancellationToken);
        var (now, locked) = await budgets.LockAsync(work, ids, cancellationToken, skipLocked);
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
        work.Execute(new Statement($"DELETE FROM {sql.Table("spend")} WHERE {sql.AnyOf("id", "@ids")}", Ids(calls.Except(paid))));
        foreach (var ofType in paid.GroupBy(call => call.Axes.AgentType))
            work.Execute(
                new Statement(
                    $"UPDATE {sql.Table("spend")} SET settled = TRUE, state = 'ended', agent_type = @agent WHERE {sql.AnyOf("id", "@ids")}",
                    ("agent", ofType.Key, ColumnKind.Text),
                    Ids(ofType)
                )
            );
        await work.CommitAsync(cancellationToken);
        return batch.Count == Batch ? batch[^1].Id : null;

        IEnumerable<Guid> RunsOf(Call call) => WithAncestors(call.RunId, parents).Append(call.ChainId);
    }

    /// <summary>Locks the costs of runs, and returns the runs whose costs another transaction has locked. Their calls wait for a later pass.</summary>
    private ValueTask<IReadOnlyList<Guid>> LockedRunsAsync(IUnitOfWork work, Guid[] runs, CancellationToken cancellationToken)
    {
        var costs = $"SELECT run_id, scope FROM {sql.Table("run_cost")} WHERE {sql.AnyOf("run_id", "@runs")}";
        return work.QueryAsync(
            new Statement(
                $"WITH unlocked AS MATERIALIZED ({costs} {sql.ForUpdateSkipLocked}) {costs} EXCEPT SELECT run_id, scope FROM unlocked",
                ("runs", runs, ColumnKind.Uuid)
            ),
            row => sql.ReadGuid(row, 0),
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

    private void Alert(IUnitOfWork work, BudgetRow budget)
    {
        if (budget.Mode == BudgetMode.Warn && budget.HasReached(100))
            work.Execute(alerts.Exceeded(budget, agentType: null, unpricedModel: null));
        else if (budget.HasReached(80))
            work.Execute(alerts.Warning(budget));
    }

    /// <summary>Reads the parent of each run whose total includes one of the calls.</summary>
    private async Task<Dictionary<Guid, Guid>> ParentsAsync(
        IUnitOfWork work,
        IEnumerable<Call> calls,
        CancellationToken cancellationToken
    ) =>
        (
            await work.QueryAsync(
                new Statement(
                    $"""
                    WITH RECURSIVE above (run_id, origin_run_id) AS (
                      SELECT run_id, origin_run_id FROM {sql.Table("run_chain")} WHERE {sql.AnyOf("run_id", "@runs")}
                        AND kind <> 'detached'
                      UNION SELECT c.run_id, c.origin_run_id FROM above JOIN {sql.Table("run_chain")} c ON c.run_id = above.origin_run_id
                        AND c.kind <> 'detached')
                    SELECT run_id, origin_run_id FROM above
                    """,
                    ("runs", calls.Select(call => call.RunId).Distinct().ToArray(), ColumnKind.Uuid)
                ),
                row => KeyValuePair.Create(sql.ReadGuid(row, 0), sql.ReadGuid(row, 1)),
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
                work.Execute(alerts.Expensive(chain.Key, chain.Last().Axes.AgentType, sum));
        }
    }

    /// <summary>Reads the settled cost of chains.</summary>
    public async Task<Dictionary<Guid, Spend>> ChainsAsync(IUnitOfWork work, Guid[] chains, CancellationToken cancellationToken) =>
        (
            await work.QueryAsync(
                new Statement(
                    $"SELECT run_id, {Sums} FROM {sql.Table("run_cost")} WHERE {sql.AnyOf("run_id", "@runs")} AND scope = 'chain'",
                    ("runs", chains, ColumnKind.Uuid)
                ),
                row =>
                    KeyValuePair.Create(
                        sql.ReadGuid(row, 0),
                        new Spend(row.GetInt64(1), row.GetInt64(2), row.GetInt64(3), row.GetInt64(4), row.GetInt64(5))
                    ),
                cancellationToken
            )
        ).ToDictionary();

    private ValueTask<IReadOnlyList<string>> ExistingAsync(IUnitOfWork work, string[] ids, CancellationToken cancellationToken) =>
        work.QueryAsync(
            new Statement($"SELECT id FROM {sql.Table("budget")} WHERE {sql.AnyOf("id", "@ids")}", ("ids", ids, ColumnKind.Text)),
            row => row.GetString(0),
            cancellationToken
        );

    private async Task<IReadOnlyList<Call>> ReadAsync(
        IUnitOfWork work,
        long after,
        IEnumerable<Team> known,
        CancellationToken cancellationToken
    )
    {
        // A ballot that no run has opened has a requester of its own.
        var ballot = await tables.HasAsync(work, "ballot", cancellationToken);
        string OfBallot(string column) => ballot ? $"(SELECT b.{column} FROM {sql.Table("ballot")} b WHERE b.ballot_id = s.run_id), " : "";
        return await work.QueryAsync(
            new Statement(
                $"""
                WITH due AS MATERIALIZED (
                  SELECT * FROM {sql.Table("spend")} s WHERE NOT settled AND id > @after
                    AND (state IN ('ended', 'void') OR NOT {Attempts.IsRunning(sql, "s")})
                  ORDER BY id LIMIT {Batch} {sql.ForUpdateSkipLocked}),
                typed AS MATERIALIZED (
                  SELECT due.*, COALESCE(agent_type,
                    (SELECT v.agent_type FROM {sql.Table("coord_v1_steps")} v WHERE v.run_id = due.run_id AND v.step_id = due.step_id),
                    CASE WHEN step_id LIKE 'vote-_~%' THEN substr(step_id, 8) END, 'unknown') AS type FROM due)
                SELECT s.id, s.run_id, s.at, s.state, s.type, s.model, s.budgets, s.charged_usd, s.charged_tokens, s.usd, s.tokens, COALESCE(c.chain_id, s.run_id),
                  r.budgets, COALESCE(s.tenant, r.tenant, {OfBallot("tenant")}'unknown'),
                    COALESCE(c.requester, r.requester, {OfBallot("requester")}''), COALESCE(t.owner, ''), s.accuracy
                FROM typed s LEFT JOIN {sql.Table("run_chain")} c ON c.run_id = s.run_id
                LEFT JOIN {sql.Table("run")} r ON r.run_id = CASE WHEN c.kind = 'ballot' THEN c.origin_run_id
                  WHEN s.step_id NOT LIKE '%~%' THEN s.run_id END
                LEFT JOIN {sql.Table("agent_type")} t ON t.agent_type = s.type
                ORDER BY s.id
                """,
                ("after", after, ColumnKind.Int64)
            ),
            row =>
            {
                long? Number(int column) => row.IsDBNull(column) ? null : row.GetInt64(column);
                string? Words(int column) => row.IsDBNull(column) ? null : row.GetString(column);
                var (at, type, chargedTo) = (sql.ReadTime(row, 2), row.GetString(4), BudgetRules.Split(Words(6)));
                var team = known.FirstOrDefault(one => one.Types.Contains(type, StringComparer.Ordinal))?.Name;
                return new Call(
                    row.GetInt64(0),
                    sql.ReadGuid(row, 1),
                    sql.ReadGuid(row, 11),
                    at,
                    new Axes(
                        BudgetRules.PeriodAt(BudgetPeriod.Day, at).Start,
                        row.GetString(13),
                        team ?? "",
                        type,
                        row.GetString(15),
                        row.GetString(14),
                        Words(5) ?? "unknown"
                    ),
                    [.. BudgetRules.Covering(Words(12), type, team), .. chargedTo],
                    chargedTo,
                    new Amount(Number(7) ?? 0, Number(8) ?? 0),
                    row.GetString(3) is "charged" or "void" ? Spend.None : SpendOf(new Row(sql, row))
                );
            },
            cancellationToken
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

    private Statement AddToDay(Axes axes, Spend spend) =>
        new(
            $"""
            INSERT INTO {sql.Table("spend_day")} AS sums (day, tenant, team, agent_type, owner, requester, model, {Sums})
            VALUES (@day, @tenant, @team, @agent, @owner, @requester, @model, @usd, @tokens, @calls, @unknown, @estimated)
            ON CONFLICT (day, tenant, team, agent_type, owner, requester, model) DO UPDATE SET {Added}
            """,
            [
                ("day", axes.Day, ColumnKind.Time),
                ("tenant", axes.Tenant, ColumnKind.Text),
                ("team", axes.Team, ColumnKind.Text),
                ("agent", axes.AgentType, ColumnKind.Text),
                ("owner", axes.Owner, ColumnKind.Text),
                ("requester", axes.Requester, ColumnKind.Text),
                ("model", axes.Model, ColumnKind.Text),
                .. Values(spend),
            ]
        );

    private Statement AddToRun(Guid runId, string scope, Spend spend) =>
        new(
            $"""
            INSERT INTO {sql.Table("run_cost")} AS sums (run_id, scope, {Sums}, changed_at) VALUES (@run, @scope, @usd, @tokens, @calls,
              @unknown, @estimated, {sql.Now})
            ON CONFLICT (run_id, scope) DO UPDATE SET {Added}, changed_at = excluded.changed_at
            """,
            [("run", runId, ColumnKind.Uuid), ("scope", scope, ColumnKind.Text), .. Values(spend)]
        )
        {
            IsAppended = true,
        };

    private static readonly string Added = string.Join(", ", Sums.Split(", ").Select(sum => $"{sum} = sums.{sum} + excluded.{sum}"));

    private static StatementParameter[] Values(Spend spend) =>
        [
            ("usd", spend.MicroUsd, ColumnKind.Int64),
            ("tokens", spend.Tokens, ColumnKind.Int64),
            ("calls", spend.Calls, ColumnKind.Int64),
            ("unknown", spend.UnknownCalls, ColumnKind.Int64),
            ("estimated", spend.EstimatedCalls, ColumnKind.Int64),
        ];

    private static StatementParameter Ids(IEnumerable<Call> calls) => ("ids", calls.Select(call => call.Id).ToArray(), ColumnKind.Int64);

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
