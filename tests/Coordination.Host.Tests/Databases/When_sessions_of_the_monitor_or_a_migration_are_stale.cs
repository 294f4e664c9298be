using Coordination.Monitor;
using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Npgsql;

namespace Coordination.Host.Tests.Databases;

[Trait("needs", "servers")]
public sealed class When_sessions_of_the_monitor_or_a_migration_are_stale : IAsyncLifetime
{
    private NpgsqlConnectionStringBuilder settings = null!;
    private PostgresStoreOptions options = null!;
    private ServiceProvider services = null!;
    private Reads reads = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var database = await (await TestServers.Postgres(Cancel)).NewDatabaseAsync(ct: Cancel);
        settings = new NpgsqlConnectionStringBuilder(database) { Pooling = true, ConnectionIdleLifetime = 300 };
        options = new PostgresStoreOptions { ConnectionString = settings.ConnectionString };
        services = new ServiceCollection().AddLogging().AddPostgresStore(store => store.ConnectionString = database).BuildServiceProvider();
        reads = new Reads(services.GetRequiredService<IUnitOfWorkFactory>(), new MonitorOptions(), Options.Create(options));
    }

    public async ValueTask DisposeAsync()
    {
        await reads.DisposeAsync();
        await services.DisposeAsync();
    }

    [Fact]
    public async Task A_read_does_not_notice_that_its_connection_was_closed()
    {
        await DefaultAsync();
        await AdministerAsync($"SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = '{settings.Database}'");

        (await DefaultAsync()).ShouldBe("off");
    }

    [Fact]
    public async Task Read_only_ones_do_not_keep_the_run_list_and_are_replaced()
    {
        await AdministerAsync($"ALTER DATABASE {settings.Database} SET default_transaction_read_only = on");
        await using var pool = PostgresLink.Pool(options);
        (await DefaultAsync()).ShouldBe("on");
        (await PostgresLink.TryOpenAsync(pool, reads.Dialect, Cancel)).ShouldBeNull();

        await AdministerAsync($"ALTER DATABASE {settings.Database} RESET default_transaction_read_only");

        await using var link = await PostgresLink.TryOpenAsync(pool, reads.Dialect, Cancel);
        link.ShouldNotBeNull();
        await Eventually.Until(async () => await DefaultAsync() == "off", TimeSpan.FromSeconds(15), "a new session", Cancel);
    }

    [Fact]
    public async Task The_lock_of_a_migration_outlasts_the_idle_timeout()
    {
        await AdministerAsync($"ALTER DATABASE {settings.Database} SET idle_session_timeout = 2000");
        await using var held = await services.GetRequiredService<StoreDatabase>().LockForMigrationAsync(Cancel);

        await AdministerAsync("SELECT pg_sleep(2.5)");

        const string Locks =
            "SELECT 1 FROM pg_locks l JOIN pg_database d ON d.oid = l.database WHERE locktype = 'advisory' AND datname = current_database()";
        (await reads.QueryAsync(new Statement(Locks), _ => true, Cancel)).ShouldHaveSingleItem();
    }

    private async Task<string> DefaultAsync() =>
        (await reads.QueryAsync(new Statement("SHOW default_transaction_read_only"), row => row.GetString(0), Cancel))[0];

    private static async Task AdministerAsync(string sql)
    {
        await using var server = NpgsqlDataSource.Create((await TestServers.Postgres(Cancel)).ConnectionString);
        await using var command = server.CreateCommand(sql);
        await command.ExecuteNonQueryAsync(Cancel);
    }
}
