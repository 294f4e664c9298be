using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Coordination.Persistence.Tests;

/// <summary>PostgreSQL stores for tests, each a database of its own.</summary>
internal static class PostgresStores
{
    // Made once: that takes longer than most of what is tested in one.
    private static readonly Lazy<Task<string>> Prepared = new(async () =>
    {
        var database = await (await TestServers.Postgres(CancellationToken.None)).NewDatabaseAsync();
        await using var made = await StartAsync(grace: null, database);
        return database;
    });

    public static async Task<string> NewDatabaseAsync()
    {
        var server = await TestServers.Postgres(TestContext.Current.CancellationToken);
        return await server.NewDatabaseAsync(ct: TestContext.Current.CancellationToken);
    }

    public static async Task<StoreFixture> StartAsync(
        TimeSpan? grace,
        string? database = null,
        bool migrate = true,
        Action<PostgresStoreOptions>? configure = null,
        TimeProvider? clock = null,
        IEarlyHandOver? early = null
    )
    {
        var isPrepared = database is null && migrate;
        var connection = database ?? (isPrepared ? await CopyAsync() : await NewDatabaseAsync());
        return await StoreFixture.StartAsync(
            services =>
            {
                if (early is not null)
                {
                    services.AddSingleton(early);
                }

                services
                    .AddSingleton(clock ?? TimeProvider.System)
                    .AddPostgresStore(options =>
                    {
                        options.ConnectionString = connection;
                        options.Grace = grace ?? TimeSpan.FromSeconds(20);
                        configure?.Invoke(options);
                    });
            },
            migrate && !isPrepared
        );
    }

    /// <summary>
    /// What is started together stays together and in order. By a real clock a piece that loses its processor for 10 ms counts as blocking, and another thread starts
    /// those behind it.
    /// </summary>
    public static Task<StoreFixture> WithStoppedClockAsync(string? migrated = null, Action<PostgresStoreOptions>? configure = null) =>
        StartAsync(grace: null, migrated, migrate: migrated is null, configure, new FakeTimeProvider(TimeProvider.System.GetUtcNow()));

    private static async Task<string> CopyAsync()
    {
        var ct = TestContext.Current.CancellationToken;
        return await (await TestServers.Postgres(ct)).NewDatabaseAsync(await Prepared.Value.WaitAsync(ct), ct);
    }
}

[Trait("needs", "servers")]
[Trait("depends", "server-version")]
public sealed class A_unit_of_work_on_PostgreSQL : UnitOfWorkConformance
{
    private protected override Task<StoreFixture> StoreAsync(TimeSpan? grace = null) => PostgresStores.StartAsync(grace);
}

[Trait("needs", "servers")]
public sealed class The_outbox_on_PostgreSQL : OutboxConformance
{
    private protected override Task<StoreFixture> StoreAsync(TimeSpan? grace = null) => PostgresStores.StartAsync(grace);
}

[Trait("needs", "servers")]
public sealed class The_schema_on_PostgreSQL : SchemaConformance
{
    private protected override Task<string> NewDatabaseAsync() => PostgresStores.NewDatabaseAsync();

    private protected override Task<StoreFixture> OpenAsync(string database) => PostgresStores.StartAsync(null, database, migrate: false);
}
