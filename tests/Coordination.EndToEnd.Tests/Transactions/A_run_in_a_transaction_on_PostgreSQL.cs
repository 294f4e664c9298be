using System.Data.Common;
using System.Transactions;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using IsolationLevel = System.Data.IsolationLevel;

namespace Coordination.EndToEnd.Tests.Transactions;

[Trait("needs", "servers")]
public sealed class A_run_in_a_transaction_on_PostgreSQL(Shop shop) : A_run_in_the_application_s_transaction, IClassFixture<Shop>
{
    private protected override RunClient Runs => shop.Fleet.Runs;

    private protected override IUnitOfWorkFactory Units => shop.Fleet.Units;

    private protected override DbContextOptions<ShopContext> ContextOptions =>
        new DbContextOptionsBuilder<ShopContext>().UseNpgsql(shop.Database).Options;

    private protected override async Task<DbConnection> OpenAsync() => await shop.Database.OpenConnectionAsync(Ct);

    private protected override async Task<DbConnection> OpenAnotherDatabaseAsync() =>
        await OpenAsync(await (await TestServers.Postgres(Ct)).NewDatabaseAsync(ct: Ct));

    [Fact]
    public async Task Commits_with_an_Npgsql_transaction()
    {
        var (runs, dataSource, orderId) = (Runs, shop.Database, Shop.NewOrder());
        var plan = Shop.Ship(orderId);

        await using var connection = await dataSource.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await using var insert = new NpgsqlCommand("INSERT INTO orders (id) VALUES ($1)", connection);
        insert.Parameters.AddWithValue(orderId);
        await insert.ExecuteNonQueryAsync();
        var run = await runs.SubmitInTransactionAsync(transaction, plan);
        await transaction.CommitAsync();

        (await runs.WaitAsync(run, Promptly, Ct)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task Follows_a_transaction_scope_without_promoting_it()
    {
        var (runs, order) = (Runs, new Order(Shop.NewOrder()));
        var plan = Shop.Ship(order.Id);
        await using var db = new ShopContext(ContextOptions);
        Guid run,
            rolledBack;
        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await using var connection = await OpenAsync();
            rolledBack = await runs.SubmitInTransactionAsync(connection, plan, cancellationToken: Ct);
        }

        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            db.Orders.Add(order);
            await db.SaveChangesAsync();
            run = await runs.SubmitInTransactionAsync(db, plan);
            scope.Complete();
        }

        (await runs.WaitAsync(run, Promptly, Ct)).Status.ShouldBe("completed");
        (await HasOrderAsync(order.Id), await TracesOfAsync(rolledBack)).ShouldBe((true, 0));
    }

    [Fact]
    public async Task Is_refused_in_a_transaction_that_is_aborted_has_failed_or_is_read_only()
    {
        var id = new SubmitOptions { RunId = Guid.CreateVersion7() };
        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await using var enlisted = await OpenAsync();
            await enlisted.OrderAsync(Shop.NewOrder());
            Transaction.Current!.Rollback();
            await RefusedAsync(Runs.SubmitInTransactionAsync(enlisted, Shop.Ship("1"), id, Ct), "no transaction is open");
        }

        await using var connection = await OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync(Ct);
        await connection.RunAsync("SET TRANSACTION READ ONLY");
        await RefusedAsync(Runs.SubmitInTransactionAsync(transaction, Shop.Ship("1"), id, Ct), "read-only");
        (await connection.RunAsync("SELECT 'usable'")).ShouldBe("usable");
        await Should.ThrowAsync<PostgresException>(connection.RunAsync("SELECT 1/0"));
        await RefusedAsync(Runs.SubmitInTransactionAsync(transaction, Shop.Ship("1"), id, Ct), "has failed");

        (await TracesOfAsync(id.RunId.Value)).ShouldBe(0);
    }

    [Fact]
    public async Task That_lacks_a_right_halfway_leaves_the_transaction_as_it_was()
    {
        var (order, id) = (Shop.NewOrder(), new SubmitOptions { RunId = Guid.CreateVersion7() });
        await using var connection = await OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync(Ct);
        await connection.OrderAsync(order);
        // It may read runs, and store_body asks for the session's rights. Only the outbox row is refused.
        await connection.RunAsync("SET LOCAL ROLE pg_read_all_data");

        await RefusedAsync(Runs.SubmitInTransactionAsync(transaction, Shop.Ship(Large), id, Ct), "may not read or write");

        await transaction.CommitAsync(Ct);
        (await HasOrderAsync(order), await TracesOfAsync(id.RunId.Value)).ShouldBe((true, 0));
    }

    [Fact]
    public async Task Needs_no_second_connection_of_a_pool_that_the_application_shares()
    {
        await using var program = new ServiceCollection()
            .AddCoordinationClient(shop.Fleet.Database)
            .AddSingleton(_ => NpgsqlDataSource.Create($"{shop.Fleet.Database};Maximum Pool Size=1"))
            .BuildServiceProvider();
        await using var connection = await program.GetRequiredService<NpgsqlDataSource>().OpenConnectionAsync(Ct);
        await using var transaction = await connection.BeginTransactionAsync(Ct);

        var run = await program
            .GetRequiredService<RunClient>()
            .SubmitInTransactionAsync(transaction, Shop.Ship("1"), new SubmitOptions { RunId = Guid.CreateVersion7() }, Ct);

        await transaction.CommitAsync(Ct);
        (await Runs.WaitAsync(run, Promptly, Ct)).Status.ShouldBe("completed");
    }

    [Fact]
    public async Task Is_found_after_later_runs_have_overtaken_it_by_whatever_address_and_search_path_it_came()
    {
        var settings = new NpgsqlConnectionStringBuilder(shop.Fleet.Database) { SearchPath = "nowhere" };
        // A list of hosts is another address of the same server.
        settings.Host = $"{settings.Host}:{settings.Port},{settings.Host}:{settings.Port}";
        await using var connection = await OpenAsync(settings.ConnectionString);
        await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.Serializable, Ct);
        var slow = await Runs.SubmitInTransactionAsync(transaction, Shop.Ship(Large), new SubmitOptions { RunId = Guid.NewGuid() }, Ct);

        var later = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => shop.Fleet.SubmitAsync(Shop.Ship("1"))));
        (await shop.Fleet.EndsAsync(later)).ShouldAllBe(end => end.Status == "completed");
        (await Runs.GetAsync(slow, Ct)).ShouldBeNull();
        await transaction.CommitAsync(Ct);

        (await Runs.WaitAsync(slow, Promptly, Ct)).Status.ShouldBe("completed");
    }

    private static async Task<DbConnection> OpenAsync(string connectionString)
    {
        var connection = new NpgsqlConnection($"{connectionString};Pooling=false");
        await connection.OpenAsync(Ct);
        return connection;
    }
}
