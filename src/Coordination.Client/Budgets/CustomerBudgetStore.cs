using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// Stores the rules in <c>budget_rule</c>, and keeps the customers' rows of <c>budget</c> in step with them. A change of the rules excludes the
/// creation of budgets, so no budget gets the limits of a replaced rule.
/// </summary>
internal static class CustomerBudgetStore
{
    /// <summary>Every host applies a changed rule to new runs within this time.</summary>
    public static readonly TimeSpan Fresh = TimeSpan.FromSeconds(2);

    /// <summary>A budget that gets a new run was changed within this time, so retention cannot take it for idle.</summary>
    public static readonly TimeSpan TouchAfter = TimeSpan.FromDays(1);

    private const long RulesLock = 0x42_55_44_52_55_4C;

    private static readonly Sql Stored =
        $"SELECT id, period, tenant, fairness_key, rule, changed_at, {Sql.Now} AS now FROM coordination.budget";

    public static Sql Rules(Sql condition) =>
        $"SELECT id, prefix, period, mode, is_strict, limit_usd, limit_tokens, changed_by FROM coordination.budget_rule WHERE {condition} ORDER BY id";

    public static CustomerRule ReadRule(Row row) =>
        new(
            new BudgetRow
            {
                Id = row.Text("id"),
                Period = Enum.Parse<BudgetPeriod>(row.Text("period"), ignoreCase: true),
                Mode = Enum.Parse<BudgetMode>(row.Text("mode"), ignoreCase: true),
                IsStrict = row.Bool("is_strict"),
                LimitUsd = row.LongOrNull("limit_usd"),
                LimitTokens = row.LongOrNull("limit_tokens"),
                ChangedBy = row.Text("changed_by"),
            },
            row.TextOrNull("prefix")
        );

    /// <summary>Returns the name of the customer from the columns <c>tenant</c> and <c>fairness_key</c> of a budget; null if it has none.</summary>
    public static string? ReadName(string id, Row row) =>
        row.TextOrNull("tenant") is { } tenant
            ? new Customer(tenant, Customer.IsKeyBudget(id) ? row.TextOrNull("fairness_key") ?? $"[{Erased.Text}]" : null).Name
            : null;

    /// <summary>Creates or replaces a rule, and applies it to the budgets that it covers. Returns the replaced limits, if any.</summary>
    /// <param name="work">The caller's transaction.</param>
    /// <param name="limits">The rule's id, period, mode and limits.</param>
    /// <param name="scope">The customer or the pattern.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    public static async Task<BudgetRow?> SetAsync(
        IUnitOfWork work,
        BudgetRow limits,
        BudgetScope scope,
        CancellationToken cancellationToken
    )
    {
        var customer = Customer.Parse(scope.Kind, scope.Name);
        var rule = new CustomerRule(limits, customer is null ? $"{scope.Kind}:{scope.Name[..^1]}" : null);
        var rules = await LockRulesAsync(work, cancellationToken);
        work.Execute(
            $"""
            INSERT INTO coordination.budget_rule (id, prefix, period, mode, is_strict, limit_usd, limit_tokens, changed_at, changed_by)
            VALUES ({rule.Id}, {rule.Prefix}, {EnumNames.Of(limits.Period!.Value)}, {EnumNames.Of(limits.Mode)}, {limits.IsStrict},
              {limits.LimitUsd}, {limits.LimitTokens}, {Sql.Now}, {limits.ChangedBy})
            ON CONFLICT (id) DO UPDATE SET mode = excluded.mode, is_strict = excluded.is_strict, limit_usd = excluded.limit_usd,
              limit_tokens = excluded.limit_tokens, changed_at = excluded.changed_at, changed_by = excluded.changed_by
            """
        );
        if (customer is null)
        {
            await ReassignAsync(work, new([.. rules.Where(other => other.Id != rule.Id), rule]), rule, cancellationToken);
            return rules.FirstOrDefault(other => other.Id == rule.Id)?.Limits;
        }

        var (now, found) = await BudgetTable.LockAsync(work, [rule.Id], cancellationToken);
        work.Execute(Insert(rule.Id, customer.Value, rule, now));
        work.Execute(Touch(rule.Id, customer.Value));
        work.Execute(Apply(rule, $"id = {rule.Id}"));
        return found.FirstOrDefault();
    }

    /// <summary>
    /// Removes a rule, or a customer's own or raised limits. The next most specific rule takes over and keeps what was spent; without one, a budget is
    /// deleted. Returns the removed limits; null if there is nothing with this id.
    /// </summary>
    /// <exception cref="ArgumentException">The budget only follows a rule for many customers.</exception>
    public static async Task<BudgetRow?> RemoveAsync(IUnitOfWork work, string id, CancellationToken cancellationToken)
    {
        var rules = await LockRulesAsync(work, cancellationToken);
        var (rule, left) = (rules.FirstOrDefault(one => one.Id == id), new CustomerRules([.. rules.Where(other => other.Id != id)]));
        work.Execute($"DELETE FROM coordination.budget_rule WHERE id = {id}");
        if (rule is { Prefix: not null })
        {
            await ReassignAsync(work, left, rule, cancellationToken);
            return rule.Limits;
        }

        if ((await BudgetTable.LockAsync(work, [id], cancellationToken)).Budgets is not [var removed])
        {
            return rule?.Limits;
        }

        var budget = (await work.QueryAsync($"{Stored} WHERE id = {id}", ReadStored, cancellationToken))[0];
        if (rule is null && budget.RuleId is not null)
        {
            throw new ArgumentException(
                $"Budget {id} follows the rule {budget.RuleId}, and has no limit of its own. Set a higher one for this customer, or remove the rule.",
                nameof(id)
            );
        }

        work.Execute(Apply(budget.RuleIn(left), $"id = {id}"));
        return removed;
    }

    /// <summary>Creates the budgets that the rules give these customers, unless they exist. Returns the ids of all that they have.</summary>
    public static async Task<IReadOnlyList<string>> EnsureAsync(IUnitOfWork work, Customer[] customers, CancellationToken cancellationToken)
    {
        if (!work.Dialect.IsSqlite)
        {
            await work.QueryAsync($"SELECT pg_advisory_xact_lock_shared({RulesLock})", _ => 1, cancellationToken);
        }

        var ids = customers.SelectMany(customer => Enum.GetValues<BudgetPeriod>().Select(customer.BudgetId)).ToList();
        var rules = new CustomerRules(await work.QueryAsync(Rules($"prefix IS NOT NULL OR id {ids:in}"), ReadRule, cancellationToken));
        var stored = await work.QueryAsync($"{Stored} WHERE id {ids:in}", ReadStored, cancellationToken);
        var wanted = customers
            .SelectMany(rules.Of, (customer, budget) => (Customer: customer, budget.Id, budget.Rule))
            .OrderBy(budget => budget.Id, StringComparer.Ordinal)
            .ToList();
        DateTimeOffset? now = null;
        foreach (var (customer, id, rule) in wanted)
        {
            if (stored.FirstOrDefault(budget => budget.Id == id) is { IsIdle: false } known && known.Key == customer.Key)
            {
                continue;
            }

            // Retention may delete an idle budget after the read. The update either prevents that, or lets the insertion replace it.
            now ??= (await work.QueryAsync($"SELECT {Sql.Now} AS now", row => row.Time("now"), cancellationToken))[0];
            work.Execute(Touch(id, customer));
            work.Execute(Insert(id, customer, rule, now.Value));
            work.Execute(Apply(rule, $"id = {id} AND rule <> {rule.Id}"));
        }

        return wanted.ConvertAll(budget => budget.Id);
    }

    /// <summary>Keeps later changes of a rule from replacing a raised limit.</summary>
    public static Sql Detach(string id) => $"UPDATE coordination.budget SET rule = NULL WHERE id = {id}";

    private static async Task<IReadOnlyList<CustomerRule>> LockRulesAsync(IUnitOfWork work, CancellationToken cancellationToken)
    {
        if (work.Dialect.OneAtATime(RulesLock) is { } takeLock)
        {
            await work.QueryAsync(takeLock, _ => 1, cancellationToken);
        }

        return await work.QueryAsync(Rules($"TRUE"), ReadRule, cancellationToken);
    }

    /// <summary>Gives each budget its rule again, after a rule with a prefix was set or removed.</summary>
    private static async Task ReassignAsync(
        IUnitOfWork work,
        CustomerRules rules,
        CustomerRule changed,
        CancellationToken cancellationToken
    )
    {
        var budgets = await work.QueryAsync(
            $"{Stored} WHERE tenant IS NOT NULL AND period = {EnumNames.Of(changed.Limits.Period!.Value)}",
            ReadStored,
            cancellationToken
        );
        var affected = budgets
            .Select(budget => (budget.Id, budget.RuleId, Rule: budget.RuleIn(rules)))
            .Where(budget => budget.Rule is null || budget.Rule.Id == changed.Id || budget.RuleId == changed.Id)
            .ToList();
        await BudgetTable.LockAsync(work, affected.Select(budget => budget.Id), cancellationToken);
        foreach (var group in affected.GroupBy(budget => budget.Rule, budget => budget.Id))
        {
            // A raised budget keeps its limits for as long as any rule covers its customer.
            work.Execute(Apply(group.Key, $"id {group:in} {Sql.If(group.Key is not null, $"AND rule IS NOT NULL")}"));
        }
    }

    /// <summary>Gives budgets the limits of a rule, which wakes their held steps. Without a rule, it deletes them.</summary>
    private static Sql Apply(CustomerRule? rule, Sql budgets)
    {
        if (rule is not { Limits: var limits })
        {
            return $"DELETE FROM coordination.budget WHERE {budgets}";
        }

        return $"""
            UPDATE coordination.budget SET rule = {rule.Id}, mode = {EnumNames.Of(limits.Mode)}, is_strict = {limits.IsStrict},
              limit_usd = {limits.LimitUsd}, limit_tokens = {limits.LimitTokens}, revision = revision + 1,
              changed_at = {Sql.Now}, changed_by = {limits.ChangedBy}
            WHERE {budgets}
            """;
    }

    private static Sql Touch(string id, Customer customer) =>
        $"UPDATE coordination.budget SET fairness_key = {customer.Key}, changed_at = {Sql.Now} WHERE id = {id}";

    // A budget that was deleted and is created again must not repeat a revision, to which an alert or a held step may still refer.
    private static Sql Insert(string id, Customer customer, CustomerRule rule, DateTimeOffset now)
    {
        var limits = rule.Limits.At(now);
        return $"""
            INSERT INTO coordination.budget (id, tenant, fairness_key, rule, period, period_start, period_end, mode, is_strict, limit_usd, limit_tokens,
              spent_usd, spent_tokens, reserved_usd, reserved_tokens, unknown_calls, revision, changed_at, changed_by)
            VALUES ({id}, {customer.Tenant}, {customer.Key}, {rule.Id},
              {EnumNames.Of(limits.Period!.Value)}, {limits.PeriodStart}, {limits.PeriodEnd},
              {EnumNames.Of(limits.Mode)}, {limits.IsStrict}, {limits.LimitUsd}, {limits.LimitTokens},
              0, 0, 0, 0, 0, {now.ToUnixTimeMilliseconds()}, {Sql.Now}, {limits.ChangedBy})
            ON CONFLICT (id) DO NOTHING
            """;
    }

    private static StoredBudget ReadStored(Row row) =>
        new(
            row.Text("id"),
            Enum.Parse<BudgetPeriod>(row.Text("period"), ignoreCase: true),
            row.Text("tenant"),
            row.TextOrNull("fairness_key"),
            row.TextOrNull("rule"),
            IsIdle: row.Time("now") - row.Time("changed_at") > TouchAfter
        );

    private sealed record StoredBudget(string Id, BudgetPeriod Period, string Tenant, string? Key, string? RuleId, bool IsIdle)
    {
        public CustomerRule? RuleIn(CustomerRules rules) =>
            Key is null && Customer.IsKeyBudget(Id) ? rules.OfErased(Id, Period, Tenant, RuleId) : rules.Of(Id, Period, new(Tenant, Key));
    }
}
