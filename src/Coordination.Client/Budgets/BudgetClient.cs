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
    /// Creates or replaces the budget of an agent type or a team for one kind of period. What the current period has cost so far counts. Workers apply it within
    /// two seconds.
    /// </summary>
    /// <param name="scope">Whose calls it covers.</param>
    /// <param name="period">How often it starts again.</param>
    /// <param name="by">Who sets it, 1 to 200 characters.</param>
    /// <param name="usd">The limit in US dollars.</param>
    /// <param name="tokens">The limit in tokens.</param>
    /// <param name="mode">What happens at the limit.</param>
    /// <param name="strict">Charges the most that a call can cost instead of an estimate.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="ArgumentException">An argument is out of range, or the agent type or team is unknown.</exception>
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
        await using var work = units.Create(alone: true);
        var (_, budget) = await SetAsync(work, scope, period, by, usd, tokens, mode, strict, cancellationToken);
        await work.CommitAsync(cancellationToken);
        return (await FindAsync(budget.Id, cancellationToken))!;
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
        var budget = (await BudgetTable.LockAsync(work, [id], cancellationToken)).Budgets is [var found]
            ? found
            : throw new ArgumentException(
                $"There is no budget '{Text.Bounded(id ?? "", 100)}'. `coordination budgets list` shows the ids.",
                nameof(id)
            );
        var raised = budget.RaiseFault(more.Usd, more.Tokens) is { } fault
            ? throw new ArgumentException(fault, budget.LimitUsd is null ? nameof(usd) : nameof(tokens))
            : budget.Raised(more.Usd, more.Tokens);
        BudgetArguments.Amounts(Money.Usd(raised.LimitUsd), raised.LimitTokens);
        work.Execute(table.Write(raised with { ChangedBy = BudgetArguments.Person(by) }));
        return (budget, raised);
    }

    /// <summary>Removes a budget, so that its held steps resume without it. Returns false if there is none.</summary>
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
        await work.QueryAsync(
            $"DELETE FROM coordination.budget WHERE id = {id} RETURNING {Sql.Raw(BudgetTable.Columns)}",
            BudgetTable.Read,
            cancellationToken
        )
            is [var removed]
            ? removed
            : null;

    /// <summary>Returns a budget, or null if there is none.</summary>
    public async Task<BudgetInfo?> FindAsync(string id, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        return await ReadAsync($"id = {id}", cancellationToken) is [var budget] ? budget : null;
    }

    /// <summary>Lists up to 1,000 budgets: those that hold steps, then the periodic ones, then those of runs and conversations that were used within a day.</summary>
    public Task<IReadOnlyList<BudgetInfo>> ListAsync(CancellationToken cancellationToken = default) =>
        CallerContext.Leave(() =>
            ReadAsync(
                $"""
                id IN (SELECT budget_id FROM coordination.budget_wait UNION SELECT id FROM coordination.budget WHERE period IS NOT NULL
                  UNION SELECT id FROM coordination.budget WHERE changed_at > (SELECT {TimeSpan.FromDays(-1):fromNow}))
                """,
                cancellationToken
            )
        );

    /// <summary>Lists the runs to cancel in order to give up the work that a budget holds: the held runs, and the unfinished roots of their trees.</summary>
    public Task<IReadOnlyList<Guid>> HeldRunsAsync(string id, CancellationToken cancellationToken = default) =>
        CallerContext.Leave(() =>
            units.QueryAsync(
                $"""
                SELECT run_id FROM coordination.run WHERE ended_at IS NULL AND run_id IN (
                  SELECT run_id FROM coordination.budget_wait WHERE budget_id = {id}
                  UNION SELECT c.root_run_id FROM coordination.budget_wait w JOIN coordination.run_child c ON c.run_id = w.run_id
                    WHERE w.budget_id = {id})
                ORDER BY accepted_at
                """,
                row => row.Id("run_id"),
                cancellationToken
            )
        );

    private Task<IReadOnlyList<BudgetInfo>> ReadAsync(Sql condition, CancellationToken cancellationToken) =>
        units.QueryAsync(
            $"""
            SELECT {Sql.Raw(BudgetTable.Columns)}, {Sql.Now} AS now,
              (SELECT count(*) FROM coordination.budget_wait w WHERE w.budget_id = b.id AND b.mode = 'hold') AS held
            FROM coordination.budget b WHERE {condition} ORDER BY held DESC, period IS NULL, changed_at DESC LIMIT {MaxListed:literal}
            """,
            row => Info(BudgetTable.Read(row).At(row.Time("now")), (int)row.Long("held")),
            cancellationToken
        );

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
