using Coordination.Testing;
using Npgsql;

namespace Coordination.Edges.Tests;

/// <summary>It closes no connection, and its name leads to another server at once.</summary>
[Trait("needs", "servers")]
public sealed class A_database_machine_that_vanishes
{
    [Fact]
    public async Task Holds_up_a_commit_for_less_than_fifteen_seconds()
    {
        var settings = new NpgsqlConnectionStringBuilder(await StoreClient.NewDatabaseAsync()) { Pooling = true };
        await using var name = new TcpProxy(settings.Host!, settings.Port);
        (settings.Host, settings.Port) = ("127.0.0.1", name.Port);
        await using var client = new StoreClient(settings.ConnectionString);
        await client.InGroupAsync();

        name.Vanish();

        await StoreClient.SucceedsSoonAsync(client.InGroupAsync).WaitAsync(StoreClient.Recovery, TestContext.Current.CancellationToken);
    }
}
