using Npgsql;

namespace Coordination.Edges.Tests;

/// <summary>Sessions that began meanwhile stay read-only.</summary>
[Trait("needs", "servers")]
public sealed class A_database_that_was_read_only
{
    [Fact]
    public async Task Can_be_read_meanwhile_and_is_written_again_through_every_pool()
    {
        var database = await StoreClient.NewDatabaseAsync();
        var pooled = new NpgsqlConnectionStringBuilder(database) { Pooling = true, ConnectionIdleLifetime = 300 };
        var server = new NpgsqlConnectionStringBuilder(database) { Database = "postgres" }.ConnectionString;
        await StoreClient.AskAsync(server, $"ALTER DATABASE \"{pooled.Database}\" SET default_transaction_read_only = on");
        await using var own = new StoreClient(pooled.ConnectionString);
        await using var adopting = new StoreClient(pooled.ConnectionString, adopts: true);
        Func<Task>[] writes = [.. own.Writes, .. adopting.Writes, own.AsApplicationAsync];
        foreach (var write in writes)
        {
            (await Should.ThrowAsync<PostgresException>(write)).SqlState.ShouldBe(PostgresErrorCodes.ReadOnlySqlTransaction);
        }

        (await own.IsOnStandbyAsync()).ShouldBeFalse();

        await StoreClient.AskAsync(server, $"ALTER DATABASE \"{pooled.Database}\" RESET default_transaction_read_only");

        await Task.WhenAll(writes.Select(StoreClient.SucceedsSoonAsync));
        (await StoreClient.AskAsync(database, "SELECT count(*)::int FROM notes")).ShouldBe(writes.Length);
    }
}
