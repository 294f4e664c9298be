using Coordination.Persistence;
using Coordination.Testing;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Coordination.Edges.Tests;

/// <summary>A program with only the store, so it uses the database only when it is called. Each of its writes adds a row to <see cref="Table"/>.</summary>
internal sealed class StoreClient : IAsyncDisposable
{
    public const string Table = "CREATE TABLE notes (id serial)";
    public static readonly TimeSpan Recovery = TimeSpan.FromSeconds(15);
    private const string Insert = "INSERT INTO notes DEFAULT VALUES";
    private readonly ServiceProvider services;

    /// <param name="database">A connection string or URL.</param>
    /// <param name="adopts">The store adopts a data source of the application.</param>
    public StoreClient(string database, bool adopts = false)
    {
        var all = new ServiceCollection().AddLogging().AddPostgresStore(store => store.ConnectionString = database);
        services = (adopts ? all.AddSingleton(_ => NpgsqlDataSource.Create(database)) : all).BuildServiceProvider();
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private IUnitOfWorkFactory Units => services.GetRequiredService<IUnitOfWorkFactory>();

    /// <summary>Every way in which the store writes.</summary>
    public Func<Task>[] Writes =>
        [InGroupAsync, InTransactionAsync, () => CommitAsync(alone: true), () => Units.ExecuteAsync(new(Insert), Ct)];

    public async Task<bool> IsOnStandbyAsync() =>
        (await Units.QueryAsync(new("SELECT pg_is_in_recovery()"), row => row.GetBoolean(0), Ct))[0];

    public Task InGroupAsync() => CommitAsync(alone: false);

    public async Task InTransactionAsync()
    {
        await using var work = Units.Create();
        await work.QueryAsync(new Statement(Insert + " RETURNING id"), row => row.GetInt32(0), Ct);
        await work.CommitAsync(Ct);
    }

    /// <summary>Writes through the data source that the store offers to the application.</summary>
    public async Task AsApplicationAsync()
    {
        await using var command = services.GetRequiredService<NpgsqlDataSource>().CreateCommand(Insert);
        await command.ExecuteNonQueryAsync(Ct);
    }

    public static Task SucceedsSoonAsync(Func<Task> write) =>
        Eventually.Until(
            async () =>
            {
                await write();
                return true;
            },
            Recovery,
            "a write",
            Ct
        );

    /// <summary>Runs a statement on a connection of its own.</summary>
    public static async Task<object?> AskAsync(string database, string sql)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync(Ct);
    }

    public static async Task<string> NewDatabaseAsync()
    {
        var database = await (await TestServers.Postgres(Ct)).NewDatabaseAsync(ct: Ct);
        await AskAsync(database, Table);
        return database;
    }

    public ValueTask DisposeAsync() => services.DisposeAsync();

    private async Task CommitAsync(bool alone)
    {
        await using var work = Units.Create(alone: alone);
        work.Execute(new Statement(Insert));
        await work.CommitAsync(Ct);
    }
}
