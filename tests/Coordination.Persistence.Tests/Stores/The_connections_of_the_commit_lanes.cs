using Coordination.Testing;

namespace Coordination.Persistence.Tests;

[Trait("needs", "servers")]
public sealed class The_connections_of_the_commit_lanes
{
    private const string Timeout = "(SELECT setting::int8 FROM pg_settings WHERE name = 'lock_timeout')";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Have_a_lock_timeout_that_no_other_caller_ever_gets()
    {
        await using var store = await PostgresStores.StartAsync(
            null,
            configure: options => options.ConnectionString += ";Options=-c lock_timeout=7s"
        );
        await store.Units.ExecuteAsync(new Statement("CREATE TABLE commits (backend int, lock_timeout int8)"), Token);
        async Task<long> NumberAsync(string query) =>
            (await store.Units.QueryAsync(new Statement(query), row => row.GetInt64(0), Token))[0];

        for (var commit = 0; commit < 30; commit++)
        {
            await using var work = store.Units.Create();
            work.Execute(new Statement($"INSERT INTO commits SELECT pg_backend_pid(), {Timeout}"));
            work.Send(StoreFixture.Message());
            await work.CommitAsync(Token);
            (await NumberAsync($"SELECT {Timeout}")).ShouldBe(7_000);
        }

        (await NumberAsync("SELECT count(*) FROM commits WHERE lock_timeout = 100")).ShouldBe(30);
        var lane = await NumberAsync("SELECT mode() WITHIN GROUP (ORDER BY backend)::int8 FROM commits");
        await Eventually.Until(
            async () => await NumberAsync($"SELECT CASE pg_backend_pid() WHEN {lane} THEN {Timeout} ELSE 0 END") == 7_000,
            TimeSpan.FromSeconds(30),
            "the idle lane's connection to return to the pool",
            Token
        );
    }
}
