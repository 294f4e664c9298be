using System.Data.Common;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.Transactions;

[Trait("tier", "wide")]
public sealed class A_run_in_a_transaction_on_SQLite : A_run_in_the_application_s_transaction, IAsyncLifetime
{
    private readonly EmbeddedShop shop = new();

    private protected override RunClient Runs => shop.Runs;

    private protected override IUnitOfWorkFactory Units => shop.Host.Services.GetRequiredService<IUnitOfWorkFactory>();

    private protected override DbContextOptions<ShopContext> ContextOptions =>
        new DbContextOptionsBuilder<ShopContext>().UseSqlite($"Data Source={shop.PathOf("shop.db")};Pooling=false").Options;

    private protected override async Task<DbConnection> OpenAsync() => await shop.OpenAsync();

    private protected override async Task<DbConnection> OpenAnotherDatabaseAsync() => await shop.OpenAsync("other.db");

    public async ValueTask InitializeAsync()
    {
        await shop.Host.StartAsync(Ct);
        await using var connection = await shop.OpenAsync();
        await connection.RunAsync(Shop.OrdersTable);
    }

    [Fact]
    public async Task That_fails_halfway_leaves_the_transaction_as_it_was()
    {
        var (order, id) = (Shop.NewOrder(), new SubmitOptions { RunId = Guid.CreateVersion7() });
        await using var connection = await OpenAsync();
        await connection.RunAsync("CREATE TEMP TRIGGER refuse BEFORE INSERT ON outbox BEGIN SELECT RAISE(ABORT, 'refused'); END");
        await using var transaction = await connection.BeginTransactionAsync(Ct);
        await connection.OrderAsync(order);

        await Should.ThrowAsync<SqliteException>(Runs.SubmitInTransactionAsync(transaction, Shop.Ship(Large), id, Ct));

        await transaction.CommitAsync(Ct);
        (await HasOrderAsync(order), await TracesOfAsync(id.RunId.Value)).ShouldBe((true, 0));
    }

    public ValueTask DisposeAsync() => shop.DisposeAsync();
}
