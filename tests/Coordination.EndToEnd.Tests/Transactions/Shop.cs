using System.Data.Common;
using System.Transactions;
using Coordination.Contracts.V1;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Workers;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Coordination.EndToEnd.Tests.Transactions;

/// <summary>A host and a worker on real servers, and an application's table of orders in the same database. The tests of a class share it.</summary>
public sealed class Shop : IAsyncLifetime
{
    internal const string OrdersTable = "CREATE TABLE orders (id text PRIMARY KEY)";

    internal Fleet Fleet { get; private set; } = null!;

    /// <summary>The application's own pool, with Npgsql's defaults.</summary>
    internal NpgsqlDataSource Database { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Fleet = await Fleet.StartAsync(TestContext.Current.CancellationToken);
        await Fleet.WorkAsync(services => services.AddAgent<Shipper>("shipper"), "shipper");
        Database = NpgsqlDataSource.Create(Fleet.Database);
        await using var connection = await Database.OpenConnectionAsync();
        await connection.RunAsync(OrdersTable);
    }

    internal static RunPlan Ship(string order, bool inScope = false) =>
        Plan.Named("ship").Step("ship", "shipper", new Parcel(order, inScope));

    internal static string NewOrder() => Guid.NewGuid().ToString("N");

    internal ServiceProvider Client(string settings = "") =>
        new ServiceCollection().AddCoordinationClient($"{Fleet.Database};{settings}").BuildServiceProvider();

    internal async Task<bool> HasOrderAsync(string order)
    {
        await using var connection = await Database.OpenConnectionAsync();
        return await connection.RunAsync($"SELECT count(*) FROM orders WHERE id = '{order}'") is 1L;
    }

    public async ValueTask DisposeAsync()
    {
        await Database.DisposeAsync();
        await Fleet.DisposeAsync();
    }
}

/// <summary>The same in one process, on a file.</summary>
internal sealed class EmbeddedShop : IAsyncDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("transactions-");

    public EmbeddedShop()
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(backbone => backbone.UseInMemory().UseSqlite(PathOf("shop.db")).AddRuns());
        builder.Services.AddAgent<Shipper>("shipper");
        Host = builder.Build();
    }

    public IHost Host { get; }

    public RunClient Runs => Host.Services.GetRequiredService<RunClient>();

    public string PathOf(string file) => Path.Combine(folder.FullName, file);

    public async Task<SqliteConnection> OpenAsync(string file = "shop.db")
    {
        var connection = new SqliteConnection($"Data Source={PathOf(file)};Pooling=false");
        await connection.OpenAsync();
        return connection;
    }

    public async Task ShipOneAsync() =>
        (await Runs.WaitAsync(await Runs.SubmitAsync(Shop.Ship(Shop.NewOrder())), Fleet.Soon)).Status.ShouldBe("completed");

    public async ValueTask DisposeAsync()
    {
        await Host.StopAsync();
        Host.Dispose();
        folder.Delete(recursive: true);
    }
}

internal sealed record Parcel(string Order, bool InScope);

internal sealed record Shipped(int Length, bool SawTransaction);

/// <summary>Makes one effect, if asked to inside a scope that it rolls back.</summary>
internal sealed class Shipper : IAgent<Parcel, Shipped>
{
    public async Task<Shipped> ExecuteAsync(Parcel parcel, AgentContext context, CancellationToken cancellationToken)
    {
        using var scope = parcel.InScope ? new TransactionScope(TransactionScopeAsyncFlowOption.Enabled) : null;
        using var harmless = context.Unrecorded();
        return await context.Effect(
            "ship",
            EffectClass.Idempotent,
            new { parcel.Order.Length },
            (_, _) => Task.FromResult(new Shipped(parcel.Order.Length, Transaction.Current is not null))
        );
    }
}

internal static class ApplicationSql
{
    public static async Task<object?> RunAsync(this DbConnection connection, string sql)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        return await command.ExecuteScalarAsync();
    }

    public static Task OrderAsync(this DbConnection connection, string order) =>
        connection.RunAsync($"INSERT INTO orders (id) VALUES ('{order}')");
}
