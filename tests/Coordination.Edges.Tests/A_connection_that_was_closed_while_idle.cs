using Coordination.Testing;
using Npgsql;

namespace Coordination.Edges.Tests;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class A_connection_that_was_closed_while_idle : IAsyncLifetime
{
    private const string Sessions = "FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'idler'";
    private string database = null!;
    private TcpProxy proxy = null!;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        database = await StoreClient.NewDatabaseAsync();
        var direct = new NpgsqlConnectionStringBuilder(database);
        proxy = new TcpProxy(direct.Host!, direct.Port);
    }

    public ValueTask DisposeAsync() => proxy.DisposeAsync();

    [Theory]
    [InlineData("timeout", "own")]
    [InlineData("terminated", "own")]
    [InlineData("terminated", "adopted")]
    [InlineData("terminated", "list")]
    [InlineData("reset", "own")]
    [InlineData("reset", "list")]
    public async Task Costs_the_caller_nothing(string cause, string pool)
    {
        await using var client = Client(cause, pool);
        await client.IsOnStandbyAsync();

        foreach (var call in client.Writes.Append(client.IsOnStandbyAsync))
        {
            await CloseAsync(cause);
            await call();
        }

        (await NotesAsync()).ShouldBe(client.Writes.Length);
    }

    [Theory]
    [InlineData("timeout", "own", 4)]
    [InlineData("terminated", "list", 2)]
    public async Task Costs_nothing_if_the_server_s_notice_crosses_a_statement_that_cannot_have_committed(
        string cause,
        string pool,
        int writes
    )
    {
        await using var client = Client(cause, pool);
        await client.IsOnStandbyAsync();

        foreach (var call in client.Writes.Take(writes).Append(client.IsOnStandbyAsync))
        {
            proxy.Pause();
            await CloseAsync(cause);
            var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            proxy.OnRequest = _ => sent.TrySetResult();
            var calling = call();
            await sent.Task.WaitAsync(EndpointHost.Soon, Ct);
            proxy.Resume();
            await calling;
        }

        (await NotesAsync()).ShouldBe(writes);
    }

    [Fact]
    public async Task Is_found_out_after_a_pause_if_a_proxy_has_dropped_it_silently()
    {
        await using var client = Client("silent", "own");
        await client.InGroupAsync();
        await Task.Delay(TimeSpan.FromSeconds(2.2), Ct);
        proxy.CutAtRequest("");

        await client.InGroupAsync();

        (proxy.Struck, await NotesAsync()).ShouldBe((1, 2));
    }

    [Fact]
    public async Task Is_not_confused_with_one_that_lost_the_answer_to_a_commit()
    {
        await using var client = Client("lost", "own");

        foreach (var write in client.Writes)
        {
            proxy.CutAtAnswer("INTO notes", "Z\0\0\0\u0005I");
            await Should.ThrowAsync<NpgsqlException>(write);
        }

        (await NotesAsync()).ShouldBe(client.Writes.Length);
    }

    private StoreClient Client(string cause, string pool) =>
        new(
            new NpgsqlConnectionStringBuilder(database)
            {
                Host = pool == "list" ? $"127.0.0.1:{proxy.Port},127.0.0.1:{FreePort.Next()}" : "127.0.0.1",
                Port = proxy.Port,
                Pooling = true,
                SslMode = SslMode.Disable,
                ApplicationName = "idler",
                Options = cause == "timeout" ? "-c idle_session_timeout=500" : null,
            }.ConnectionString,
            adopts: pool == "adopted"
        );

    private async Task CloseAsync(string cause)
    {
        if (cause == "reset")
        {
            proxy.CutOnce();
        }
        else if (cause == "terminated")
        {
            await StoreClient.AskAsync(database, $"SELECT pg_terminate_backend(pid) {Sessions}");
        }

        await Eventually.Until(
            async () => await StoreClient.AskAsync(database, $"SELECT count(*) {Sessions}") is 0L,
            EndpointHost.Soon,
            "the sessions to end",
            Ct
        );
    }

    private async Task<int> NotesAsync() => (int)(await StoreClient.AskAsync(database, "SELECT count(*)::int FROM notes"))!;
}
