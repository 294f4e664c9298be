using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>The installation's price list, which all workers use. A price in a worker's own code takes precedence. Register it with <c>services.AddRunClient()</c>.</summary>
public sealed class PriceClient(IUnitOfWorkFactory units)
{
    private readonly SqlDialect sql = units.Dialect;

    /// <summary>Adds or replaces prices in one transaction. Workers apply them within two seconds, and calls that are recorded keep their cost.</summary>
    /// <param name="prices">By model name, which is compared without regard to case.</param>
    /// <param name="by">Who sets them, 1 to 200 characters.</param>
    /// <param name="cancellationToken">Stops waiting for the database.</param>
    /// <exception cref="ArgumentException">A name or a price is invalid. Nothing was stored.</exception>
    public async Task SetAsync(IReadOnlyDictionary<string, ModelPrice> prices, string by, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(prices);
        BudgetArguments.Person(by);
        await using var work = units.Create(alone: true);
        foreach (var (model, price) in prices.OrderBy(one => one.Key, StringComparer.OrdinalIgnoreCase))
        {
            work.Execute(
                new Statement(
                    $"""
                    INSERT INTO {sql.Table("model_price")} (model, price, changed_at, changed_by) VALUES (@model, @price, {sql.Now}, @by)
                    ON CONFLICT (model) DO UPDATE SET price = excluded.price, changed_at = excluded.changed_at, changed_by = excluded.changed_by
                    """,
                    ("model", BudgetArguments.PricedModel(model, price), ColumnKind.Text),
                    ("price", JsonSerializer.Serialize(price, StoredCommand.Json), ColumnKind.Text),
                    ("by", by, ColumnKind.Text)
                )
            );
        }

        await work.CommitAsync(cancellationToken);
    }

    /// <summary>Returns all prices by model name, in lower case.</summary>
    public async Task<IReadOnlyDictionary<string, ModelPrice>> ListAsync(CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        return (
            await units.QueryAsync(
                new Statement($"SELECT model, price FROM {(sql.IsEmbedded ? "model_price" : "coordination.model_prices()")}"),
                row => KeyValuePair.Create(row.GetString(0), JsonSerializer.Deserialize<ModelPrice>(row.GetString(1), StoredCommand.Json)!),
                cancellationToken
            )
        ).ToDictionary(StringComparer.OrdinalIgnoreCase);
    }
}
