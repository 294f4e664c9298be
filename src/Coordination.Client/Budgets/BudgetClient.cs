using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>Sets, raises and lists budgets. It needs an operator's login, not a team's. Register it with <c>services.AddRunClient()</c>.</summary>
public sealed class BudgetClient(IUnitOfWorkFactory units, TimeProvider time)
{
    private const int MaxListed = 1_000;

    /// <summary>An agent that starts together with the caller announces itself a moment later.</summary>
    private static readonly TimeSpan UntilAnnounced = TimeSpan.FromSeconds(3);

    private readonly BudgetTable table = new(units.Dialect);

    /// <summary>
    /// Creates or replaces a budget for one kind of period. For an agent type or a team, what the current period has cost so far counts, and workers apply it
    /// within two seconds. For keys and tenants the call takes two seconds, and a new budget covers the runs that hosts accept afterwards.
    /// </summary>
    /// <param name="scope">Whose calls it covers.</param>
    /// <param name="period">How often it starts again.</param>
    /// <param name="by">Who sets it, 1 to 200 characters.</param>
    /// <param name="usd">The limit in US dollars.</param>
    /// <param name="tokens">The limit in tokens.</param>
    /// <param name="mode">What happens at the limit.</param>
    /// <param name="strict">Charges the most that a call can cost instead of an estimate.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="ArgumentException">An argument is out of range, a name is invalid, or the agent type or team is unknown.</exception>
    /// <exception cref="InvalidOperationException">A host of an earlier release is running, which would ignore the budget of a key or tenant.</exception>
    public async Task<BudgetInfo> SetAsync(
        BudgetScope scope,
        BudgetPeriod period,
        string by,
        decimal? usd = null,
        long? tokens = null,
        BudgetMode mode = BudgetMode.Hold,
        bool strict = false,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        if (await EarlierHostFaultAsync(scope, cancellationToken) is { } fault)
        {
            throw new InvalidOperationException(fault);
        }

        await using var work = units.Create(alone: true);
        var (_, budget) = await SetAsync(work, scope, period, by, usd, tokens, mode, strict, cancellationToken);
        await work.CommitAsync(cancellationToken);
        return await WhenAppliedAsync(budget.Id, cancellationToken);
    }

    /// <summary>Returns why no budget of this scope may be set now, or null.</summary>
    internal async Task<string?> EarlierHostFaultAsync(BudgetScope scope, CancellationToken cancellationToken) =>
        scope is { IsOfCustomers: true } && await HostHeartbeats.FindBeforeAsync(units, new(0, 7), cancellationToken) is { } host
            ? $"Host '{host}' is of a release before 0.7, and would accept runs without this budget. Upgrade it, or stop it and wait a minute."
            : null;

    /// <summary>Returns a budget that was just set, as soon as every host gives it to new runs.</summary>
    internal async Task<BudgetInfo> WhenAppliedAsync(string id, CancellationToken cancellationToken)
    {
        var budget = (await FindAsync(id, cancellationToken))!;
        if (Customer.IsBudget(id))
        {
            await Task.Delay(CustomerBudgetStore.Fresh, TimeProvider.System, cancellationToken);
        }

        return budget;
    }

    /// <summary>Sets a budget in the caller's transaction. Returns the replaced budget, if there was one, and the new one.</summary>
    internal async Task<(BudgetRow? Before, BudgetRow After)> SetAsync(
        IUnitOfWork work,
        BudgetScope scope,
        BudgetPeriod period,
        string by,
        decimal? usd,
        long? tokens,
        BudgetMode mode,
        bool strict,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(scope);
        var limit = BudgetArguments.Amounts(usd, tokens);
        if (!Enum.IsDefined(period) || !Enum.IsDefined(mode))
        {
            throw new ArgumentException("The period must be Hour, Day or Month, and the mode Hold, Fail or Warn.", nameof(period));
        }

        var fresh = new BudgetRow
        {
            Id = scope.IdFor(period),
            Mode = mode,
            Period = period,
            ChangedBy = BudgetArguments.Person(by),
        };
        if (scope.IsOfCustomers)
        {
            var limits = fresh with { IsStrict = strict, LimitUsd = limit.Usd, LimitTokens = limit.Tokens };
            return (await CustomerBudgetStore.SetAsync(work, limits, scope, cancellationToken), limits);
        }

        var types = await AgentTypesAsync(scope, cancellationToken);
        await table.LockLedgerAsync(work, cancellationToken);
        var (now, found) = await BudgetTable.LockAsync(work, [fresh.Id], cancellationToken);
        // A budget that was removed and is set again must not repeat a revision, to which an alert or a held step may still refer.
        var budget = found is [var known]
            ? known
            : await WithUseAsync(work, fresh.At(now) with { Revision = now.ToUnixTimeMilliseconds() }, types, cancellationToken);
        var changed = budget with
        {
            Mode = mode,
            IsStrict = strict,
            LimitUsd = limit.Usd,
            LimitTokens = limit.Tokens,
            ChangedBy = by,
            Revision = budget.Revision + 1,
        };
        work.Execute(table.Write(changed));
        return (found is [_] ? budget : null, changed);
    }

    /// <summary>Adds to a budget's limit, or to what it has spent if that is more. Its held steps resume. A periodic budget keeps the new limit.</summary>
    /// <param name="id">The budget's <see cref="BudgetInfo.Id"/>.</param>
    /// <param name="by">Who raises it, 1 to 200 characters.</param>
    /// <param name="usd">US dollars to add.</param>
    /// <param name="tokens">Tokens to add.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="ArgumentException">An argument is out of range, or there is no such budget.</exception>
    public async Task<BudgetInfo> RaiseAsync(
        string id,
        string by,
        decimal? usd = null,
        long? tokens = null,
        CancellationToken cancellationToken = default
    )
    {
        await CallerContext.Leave();
        await using var work = units.Create(alone: true);
        await RaiseAsync(work, id, by, usd, tokens, cancellationToken);
        await work.CommitAsync(cancellationToken);
        return (await FindAsync(id, cancellationToken))!;
    }

    /// <summary>Adds the raise to the caller's transaction.</summary>
    internal async Task<(BudgetRow Before, BudgetRow After)> RaiseAsync(
        IUnitOfWork work,
        string id,
        string by,
        decimal? usd,
        long? tokens,
        CancellationToken cancellationToken
    )
    {
        var more = BudgetArguments.Amounts(usd, tokens);
        var budget = (await BudgetTable.LockAsync(work, [Customer.ResolveId(id)], cancellationToken)).Budgets is [var found]
            ? found
            : throw new ArgumentException(
                await work.QueryAsync(CustomerBudgetStore.Rules($"id = {id}"), _ => 1, cancellationToken) is [_]
                    ? RuleIsNotRaised(id)
                    : $"There is no budget '{Text.Bounded(id ?? "", 100)}'. `coordination budgets list` shows the ids.",
                nameof(id)
            );
        var raised = budget.RaiseFault(more.Usd, more.Tokens) is { } fault
            ? throw new ArgumentException(fault, budget.LimitUsd is null ? nameof(usd) : nameof(tokens))
            : budget.Raised(more.Usd, more.Tokens);
        BudgetArguments.Amounts(Money.Usd(raised.LimitUsd), raised.LimitTokens);
        work.Execute(table.Write(raised with { ChangedBy = BudgetArguments.Person(by) }));
        if (Customer.IsBudget(budget.Id))
        {
            work.Execute(CustomerBudgetStore.Detach(budget.Id));
        }

        return (budget, raised);
    }

    internal static string RuleIsNotRaised(string id) =>
        $"{id} is a rule for many customers. Set it again to change all their limits, or raise the budget of one of them.";

    /// <summary>
    /// Removes a budget or a rule, so that its held steps resume without it. A key or tenant that another rule covers gets that rule's limits, and
    /// keeps what it has spent. Returns false if there is none.
    /// </summary>
    /// <exception cref="ArgumentException">The budget only follows a rule, which would create it again.</exception>
    public async Task<bool> RemoveAsync(string id, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        await using var work = units.Create(alone: true);
        var removed = await RemoveAsync(work, id, cancellationToken);
        await work.CommitAsync(cancellationToken);
        return removed is not null;
    }

    /// <summary>Removes a budget in the caller's transaction, and returns it; null if there is none.</summary>
    internal static async Task<BudgetRow?> RemoveAsync(IUnitOfWork work, string id, CancellationToken cancellationToken) =>
        id is not null && Customer.IsBudget(id) ? await CustomerBudgetStore.RemoveAsync(work, Customer.ResolveId(id), cancellationToken)
        : await work.QueryAsync(
            $"DELETE FROM coordination.budget WHERE id = {id} RETURNING {Sql.Raw(BudgetTable.Columns)}",
            BudgetTable.Read,
            cancellationToken
        )
            is [var removed]
            ? removed
        : null;

    /// <summary>Returns a budget or a rule, or null if there is none.</summary>
    public async Task<BudgetInfo?> FindAsync(string id, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        return await ReadAsync($"id = {Customer.ResolveId(id)}", cancellationToken) is [var budget] ? budget
            : id is not null && Customer.IsBudget(id) && await RulesAsync($"id = {id}", cancellationToken) is [var rule] ? rule
            : null;
    }

    /// <summary>
    /// Lists the rules and up to 1,000 budgets: those that hold steps, then those of agent types and teams, then the most recently used of customers, and of
    /// runs and conversations that were used within a day.
    /// </summary>
    public async Task<IReadOnlyList<BudgetInfo>> ListAsync(CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        var budgets = await ReadAsync(
            $"""
            id IN (SELECT budget_id FROM coordination.budget_wait
              UNION SELECT id FROM coordination.budget WHERE period IS NOT NULL AND tenant IS NULL
              UNION SELECT id FROM (
                SELECT id FROM coordination.budget WHERE tenant IS NOT NULL ORDER BY changed_at DESC LIMIT {MaxListed:literal}) AS customers
              UNION SELECT id FROM coordination.budget WHERE changed_at > (SELECT {TimeSpan.FromDays(-1):fromNow}))
            """,
            cancellationToken
        );
        return [.. await RulesAsync($"TRUE", cancellationToken), .. budgets];
    }

    /// <summary>Lists the runs to cancel in order to give up the work that a budget holds: the held runs, and the unfinished roots of their trees.</summary>
    public Task<IReadOnlyList<Guid>> HeldRunsAsync(string id, CancellationToken cancellationToken = default) =>
        CallerContext.Leave(() =>
            units.QueryAsync(
                $"""
                SELECT run_id FROM coordination.run WHERE ended_at IS NULL AND run_id IN (
                  SELECT run_id FROM coordination.budget_wait WHERE budget_id = {Customer.ResolveId(id)}
                  UNION SELECT c.root_run_id FROM coordination.budget_wait w JOIN coordination.run_child c ON c.run_id = w.run_id
                    WHERE w.budget_id = {Customer.ResolveId(id)})
                ORDER BY accepted_at
                """,
                row => row.Id("run_id"),
                cancellationToken
            )
        );

    private Task<IReadOnlyList<BudgetInfo>> ReadAsync(Sql condition, CancellationToken cancellationToken) =>
        units.QueryAsync(
            $"""
            SELECT {Sql.Raw(BudgetTable.Columns)}, tenant, fairness_key, nullif(rule, id) AS rule, {Sql.Now} AS now,
              (SELECT count(*) FROM coordination.budget_wait w WHERE w.budget_id = b.id AND b.mode = 'hold') AS held
            FROM coordination.budget b WHERE {condition}
            ORDER BY held DESC, period IS NULL OR tenant IS NOT NULL, changed_at DESC LIMIT {MaxListed:literal}
            """,
            row =>
                Info(BudgetTable.Read(row).At(row.Time("now")), (int)row.Long("held")) with
                {
                    Covers = CustomerBudgetStore.ReadName(row.Text("id"), row),
                    Rule = row.TextOrNull("rule"),
                },
            cancellationToken
        );

    /// <summary>Reads rules with a prefix. The rule of a single customer is shown as that customer's budget.</summary>
    private async Task<IReadOnlyList<BudgetInfo>> RulesAsync(Sql condition, CancellationToken cancellationToken)
    {
        var query = CustomerBudgetStore.Rules($"prefix IS NOT NULL AND {condition}");
        var rules = await units.QueryAsync(query, CustomerBudgetStore.ReadRule, cancellationToken);
        return [.. rules.Select(rule => Info(rule.Limits, held: 0) with { IsRule = true, Covers = $"{rule.Prefix!.Split(':', 2)[1]}*" })];
    }

    private static BudgetInfo Info(BudgetRow budget, int held) =>
        new()
        {
            Id = budget.Id,
            Mode = budget.Mode,
            Strict = budget.IsStrict,
            LimitUsd = Money.Usd(budget.LimitUsd),
            LimitTokens = budget.LimitTokens,
            SpentUsd = Money.Usd(budget.Spent.Usd),
            SpentTokens = budget.Spent.Tokens,
            UnknownCalls = budget.UnknownCalls,
            ReservedUsd = Money.Usd(budget.Reserved.Usd),
            ReservedTokens = budget.Reserved.Tokens,
            PeriodEndsAt = budget.PeriodEnd,
            HeldSteps = held,
            ChangedBy = budget.ChangedBy,
        };

    private static async Task<BudgetRow> WithUseAsync(
        IUnitOfWork work,
        BudgetRow budget,
        string[] types,
        CancellationToken cancellationToken
    ) =>
        (
            await work.QueryAsync(
                $"""
                SELECT CAST(coalesce(sum(coalesce(usd, charged_usd)), 0) AS bigint) AS spent_usd,
                  CAST(coalesce(sum(coalesce(tokens, charged_tokens)), 0) AS bigint) AS spent_tokens,
                  count(CASE WHEN coalesce(usd, charged_usd) IS NULL OR accuracy = 'at-least' THEN 1 END) AS unknown_calls
                FROM coordination.spend WHERE settled AND at >= {budget.PeriodStart} AND at < {budget.PeriodEnd} AND agent_type {types:in}
                """,
                row =>
                    budget with
                    {
                        Spent = new(row.Long("spent_usd"), row.Long("spent_tokens")),
                        UnknownCalls = row.Long("unknown_calls"),
                    },
                cancellationToken
            )
        )[0];

    /// <summary>Returns the agent types in the scope. A misspelt name would limit nothing, so it is refused.</summary>
    private async Task<string[]> AgentTypesAsync(BudgetScope scope, CancellationToken cancellationToken)
    {
        var teams = await new TeamStore(units).ListAsync(cancellationToken);
        if (scope.Kind == "team")
        {
            return
            [
                .. (teams.FirstOrDefault(team => team.Name == scope.Name) ?? throw Unknown("team", teams.Select(team => team.Name))).Types,
            ];
        }

        for (var started = time.GetTimestamp(); ; await Task.Delay(UntilAnnounced / 15, time, cancellationToken))
        {
            var announced = await units.QueryAsync(
                $"SELECT agent_type FROM coordination.agent_type",
                row => row.Text("agent_type"),
                cancellationToken
            );
            var known = announced.Concat(teams.SelectMany(team => team.Types)).ToList();
            if (known.Contains(scope.Name, StringComparer.Ordinal))
            {
                return [scope.Name];
            }

            if (time.GetElapsedTime(started) >= UntilAnnounced)
            {
                throw Unknown("agent type", known);
            }
        }

        ArgumentException Unknown(string what, IEnumerable<string> names) =>
            new($"There is no {what} '{Text.Bounded(scope.Name ?? "", 100)}'{Nearest.Hint(scope.Name, names)}.", nameof(scope));
    }
}
