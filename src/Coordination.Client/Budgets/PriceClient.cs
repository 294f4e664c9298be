using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>The installation's price list, which all workers use. A price in a worker's own code takes precedence. Register it with <c>services.AddRunClient()</c>.</summary>
public sealed class PriceClient(IUnitOfWorkFactory units)
{
    private readonly BudgetStore store = BudgetStore.Of(units);

    /// <summary>Adds or replaces prices in one transaction. Workers apply them within two seconds, and calls that are recorded keep their cost.</summary>
    /// <param name="prices">By model name, which is compared without regard to case.</param>
    /// <param name="by">Who sets them, 1 to 200 characters.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="ArgumentException">A name or a price is invalid. Nothing was stored.</exception>
    public async Task SetAsync(IReadOnlyDictionary<string, ModelPrice> prices, string by, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        await using var work = units.Create(alone: true);
        Set(work, prices, by);
        await work.CommitAsync(cancellationToken);
    }

    /// <summary>Adds the prices to the caller's transaction.</summary>
    internal static void Set(IUnitOfWork work, IReadOnlyDictionary<string, ModelPrice> prices, string by)
    {
        ArgumentNullException.ThrowIfNull(prices);
        BudgetArguments.Person(by);
        var rows = prices
            .OrderBy(one => one.Key, StringComparer.OrdinalIgnoreCase)
            .Select(one => (BudgetArguments.PricedModel(one.Key, one.Value), JsonSerializer.Serialize(one.Value, StoredCommand.Json)));
        BudgetStore.SetPrices(work, rows, by);
    }

    /// <summary>Returns all prices by model name, in lower case.</summary>
    public async Task<IReadOnlyDictionary<string, ModelPrice>> ListAsync(CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        return (await store.PricesAsync(cancellationToken)).ToDictionary(
            row => row.Model,
            row => JsonSerializer.Deserialize<ModelPrice>(row.Price, StoredCommand.Json)!,
            StringComparer.OrdinalIgnoreCase
        );
    }
}
