using System.Collections.Concurrent;
using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Gives a new run the budgets of its tenant and its fairness key. The rules are cached, and the settler's regular read confirms the cache, so a run
/// that no rule covers costs no statement.
/// </summary>
internal sealed class CustomerBudgets(IUnitOfWorkFactory units, TimeProvider time) : IDisposable
{
    /// <summary>An expression whose text changes with the rules.</summary>
    public static readonly Sql Version =
        $"(SELECT count(*) || ' ' || COALESCE(CAST(max(changed_at) AS text), '') FROM coordination.budget_rule)";

    private const string WithoutRules = "0 ";

    /// <summary>A chain whose runs keep naming other keys inherits the budgets of this many: the outermost ones, and the newest.</summary>
    private const int MaxKeys = 8;
    private const int MaxRemembered = 10_000;

    /// <summary>For this long after a customer's budgets were seen to exist, its runs need no statement either.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim reading = new(1, 1);
    private volatile Known? known;

    /// <summary>Renews the cache if the rules have not changed.</summary>
    /// <param name="version">The value of <see cref="Version"/>.</param>
    /// <param name="askedAt">A timestamp from before it was read.</param>
    public void Confirm(string version, long askedAt)
    {
        if (known is { } last && last.Version == version)
            known = last with { At = askedAt };
        else if (version == WithoutRules)
            known = new Known(version, new CustomerRules([]), new(), askedAt);
    }

    /// <summary>Adds the budgets of a run's tenant and key to the ids that it has already, and creates those that do not exist yet.</summary>
    public async ValueTask<string?> CoverAsync(
        string? budgets,
        string tenant,
        string? key,
        IUnitOfWork work,
        CancellationToken cancellationToken
    )
    {
        var current = await RulesAsync(cancellationToken);
        if (current.Rules.IsEmpty)
            return budgets;
        var ids = BudgetRules.Split(budgets).ToList();
        // A run without a key may start runs for many customers, which must not use up one budget together.
        if (key is not null)
            ids.RemoveAll(id => Customer.IsKeyBudget(id) && Customer.StemOf(id) == new Customer(tenant, Key: "").Stem);
        Customer[] customers =
            key is null && ids.Exists(Customer.IsKeyBudget) ? [new(tenant, Key: null)] : [new(tenant, key ?? ""), new(tenant, Key: null)];
        ids = [.. ids.Union(await EnsureAsync(current, customers, work, cancellationToken), StringComparer.Ordinal)];
        var keys = ids.Where(Customer.IsKeyBudget).Select(Customer.StemOf).Distinct(StringComparer.Ordinal).ToList();
        if (keys.Count > MaxKeys)
            ids.RemoveAll(id => Customer.IsKeyBudget(id) && Customer.StemOf(id) == keys[MaxKeys - 1]);
        return ids.Count == 0 ? null : string.Join(' ', ids);
    }

    private async ValueTask<IEnumerable<string>> EnsureAsync(
        Known current,
        Customer[] customers,
        IUnitOfWork work,
        CancellationToken cancellationToken
    )
    {
        var (wanted, seen) = (customers.SelectMany(current.Rules.Of).Select(budget => budget.Id).ToList(), current.SeenAt);
        if (wanted.TrueForAll(id => seen.TryGetValue(id, out var at) && time.GetElapsedTime(at) < Remembered))
            return wanted;
        var askedAt = time.GetTimestamp();
        var ids = await CustomerBudgetStore.EnsureAsync(work, customers, cancellationToken);
        work.OnCommitted(() =>
        {
            if (seen.Count > MaxRemembered)
                seen.Clear();
            foreach (var id in ids)
                seen[id] = askedAt;
        });
        return ids;
    }

    /// <summary>Reads outside the unit of work, because a read inside would exclude it from the group commit.</summary>
    private async ValueTask<Known> RulesAsync(CancellationToken cancellationToken)
    {
        var called = time.GetTimestamp();
        if (known is { } cached && IsFresh(cached))
            return cached;
        await reading.WaitAsync(cancellationToken);
        try
        {
            if (known is { } last && IsFresh(last))
                return last;
            var askedAt = time.GetTimestamp();
            // The version is read first, so a change between the two reads only causes another one.
            var version = (await units.QueryAsync($"SELECT {Version} AS version", row => row.Text("version"), cancellationToken))[0];
            Confirm(version, askedAt);
            if (known is { } confirmed && confirmed.Version == version)
                return confirmed;
            var rules = await units.QueryAsync(CustomerBudgetStore.Rules($"TRUE"), CustomerBudgetStore.ReadRule, cancellationToken);
            return known = new Known(version, new CustomerRules(rules), new(), askedAt);
        }
        finally
        {
            reading.Release();
        }

        bool IsFresh(Known one) => time.GetElapsedTime(one.At, called) < CustomerBudgetStore.Fresh;
    }

    public void Dispose() => reading.Dispose();

    private sealed record Known(string Version, CustomerRules Rules, ConcurrentDictionary<string, long> SeenAt, long At);
}
