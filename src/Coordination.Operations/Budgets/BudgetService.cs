using System.Text.Json;
using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>Changes budgets and prices for an operator. A method throws <see cref="ArgumentException"/> if it refuses.</summary>
internal sealed class BudgetService(BudgetClient budgets, AuditTrail audit)
{
    /// <summary>Returns null unless the kind is <c>agent</c>, <c>team</c>, <c>key</c> or <c>tenant</c>.</summary>
    public static BudgetScope? ScopeOf(string kind, string name) =>
        kind switch
        {
            "agent" => BudgetScope.Agent(name),
            "team" => BudgetScope.Team(name),
            Customer.KeyScope => BudgetScope.Key(name),
            Customer.TenantScope => BudgetScope.Tenant(name),
            _ => null,
        };

    public static string DescribeLimit(decimal? usd, long? tokens)
    {
        string?[] parts =
        [
            usd is { } amount ? Money.Format(amount) : null,
            tokens is null ? null : FormattableString.Invariant($"{tokens:N0} tokens"),
        ];
        return string.Join(" and ", parts.OfType<string>());
    }

    public static string DescribePolicy(string mode, bool strict) => strict ? $"{mode}, strict" : mode;

    /// <summary>Returns a budget's limits as the audit log stores them.</summary>
    public static JsonElement LimitsOf(BudgetRow budget) =>
        JsonSerializer.SerializeToElement(new { limitUsd = Money.Usd(budget.LimitUsd), limitTokens = budget.LimitTokens });

    /// <summary>Returns the amounts of a raise as the audit log stores them.</summary>
    public static JsonElement Added(decimal? usd, long? tokens) =>
        JsonSerializer.SerializeToElement(new { addedUsd = usd, addedTokens = tokens });

    public async Task<BudgetInfo> SetAsync(
        Viewer viewer,
        BudgetScope scope,
        BudgetPeriod period,
        decimal? usd,
        long? tokens,
        BudgetMode mode,
        bool strict,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        var id = scope.IdFor(period);
        var fault = await budgets.EarlierHostFaultAsync(scope, cancellationToken);
        var entry = new AuditEntry(viewer, AuditKind.BudgetSet, Text.Bounded(id, 200), null, "done", reason);
        await audit.ChangeAsync(
            entry,
            async work =>
            {
                if (fault is not null)
                    throw Refusal.Conflict(fault);
                var (before, after) = await budgets.SetAsync(
                    work,
                    scope,
                    period,
                    viewer.Name,
                    usd,
                    tokens,
                    mode,
                    strict,
                    cancellationToken
                );
                return entry with { Detail = Describe(after), Before = before is null ? null : LimitsOf(before), After = LimitsOf(after) };
            },
            cancellationToken
        );
        return await budgets.WhenAppliedAsync(id, cancellationToken);
    }

    /// <returns>The budget, and the limits before and after this change, which a concurrent change does not affect.</returns>
    public async Task<(BudgetInfo Budget, string Change)> RaiseAsync(
        Viewer viewer,
        string id,
        decimal? usd,
        long? tokens,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        var entry = new AuditEntry(viewer, AuditKind.BudgetRaise, id, null, "done", reason);
        await audit.ChangeAsync(
            entry,
            async work =>
            {
                var (before, after) = await budgets.RaiseAsync(work, id, viewer.Name, usd, tokens, cancellationToken);
                return entry = entry with
                {
                    Detail = $"from {LimitOf(before)} to {LimitOf(after)}",
                    Before = LimitsOf(before),
                    After = Added(usd, tokens),
                };
            },
            cancellationToken
        );
        return ((await budgets.FindAsync(id, cancellationToken))!, entry.Detail!);
    }

    /// <returns>False if there is no such budget.</returns>
    public Task<bool> RemoveAsync(Viewer viewer, string id, string? reason, CancellationToken cancellationToken)
    {
        var entry = new AuditEntry(viewer, AuditKind.BudgetRemove, Text.Bounded(Customer.ResolveId(id), 200), null, "done", reason);
        return audit.ChangeAsync(
            entry,
            async work =>
                await BudgetClient.RemoveAsync(work, id, cancellationToken) is { } removed
                    ? entry with
                    {
                        Detail = Describe(removed),
                        Before = LimitsOf(removed),
                    }
                    : null,
            cancellationToken
        );
    }

    public Task ImportPricesAsync(
        Viewer viewer,
        string source,
        IReadOnlyDictionary<string, ModelPrice> prices,
        int invalid,
        CancellationToken cancellationToken
    )
    {
        var detail = $"{prices.Count} price(s) imported, {invalid} invalid";
        var entry = new AuditEntry(viewer, AuditKind.PricesImport, Text.Bounded(source, 200), null, "done", Detail: detail);
        return audit.ChangeAsync(
            entry,
            work =>
            {
                PriceClient.Set(work, prices, viewer.Name);
                return Task.FromResult<AuditEntry?>(entry);
            },
            cancellationToken
        );
    }

    private static string LimitOf(BudgetRow budget) => DescribeLimit(Money.Usd(budget.LimitUsd), budget.LimitTokens);

    private static string Describe(BudgetRow budget) => $"{LimitOf(budget)} ({DescribePolicy(EnumNames.Of(budget.Mode), budget.IsStrict)})";
}
