using System.Diagnostics;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Edges.Tests;

/// <summary>
/// F18: the primary is killed under load, its synchronous standby takes over, and later the old primary comes back and takes writes. Nothing that was
/// accepted is lost, work goes on within 30 s, and the old primary is never written again. At last it becomes a standby, which neither
/// a list of hosts nor one name for the primary keeps a process on.
/// </summary>
[Trait("needs", "servers")]
[Trait("run", "alone")]
[Trait("tier", "wide")]
public sealed class A_database_that_fails_over
{
    [Fact]
    public async Task Loses_nothing_goes_on_within_thirty_seconds_and_leaves_the_old_primary_alone()
    {
        var ct = TestContext.Current.CancellationToken;
        var broker = await (await TestServers.Rabbit(ct)).NewVirtualHostAsync(ct);
        await using var pair = await PostgresPair.StartAsync(ct);
        await using var desk = await EndpointHost.OpenAsync(broker.ToString(), pair.ConnectionString);
        await using var named = await OneName.OpenAsync(pair, ct);
        await using var load = new Load(desk);
        await Eventually.Until(async () => await desk.EffectCountAsync() >= 100, EndpointHost.Soon, "messages to flow", ct);

        var clock = Stopwatch.StartNew();
        named.Name.Cut();
        await pair.KillFirstAsync(ct);
        await pair.PromoteSecondAsync(ct);
        var atPromotion = await CountAsync(pair.Second, ct);
        await Eventually.Until(async () => await CountAsync(pair.Second, ct) > atPromotion, TimeSpan.FromSeconds(60), "a first effect", ct);
        var away = clock.Elapsed;

        await pair.BringFirstBackAsync(ct);
        var left = await CountAsync(pair.First, ct);
        // New connections of this process, and a process that is started now and knows of nothing.
        await EndSessionsAsync(pair.Second, ct);
        await using var second = await EndpointHost.OpenAsync(broker.ToString(), pair.ConnectionString);
        var mark = load.Accepted.Count;
        await Eventually.Until(() => load.Accepted.Count >= mark + 200, TimeSpan.FromSeconds(60), "more work", ct);
        await using (var another = new Load(second))
        {
            await Eventually.Until(() => another.Accepted.Count >= 100, TimeSpan.FromSeconds(60), "work of the new process", ct);
            await another.StopAsync();
            await load.StopAsync();
            var accepted = load.Accepted.Concat(another.Accepted).ToHashSet();
            await Eventually.Until(
                async () => accepted.IsSubsetOf((await desk.EffectsAsync()).Keys),
                TimeSpan.FromSeconds(90),
                "everything accepted to be handled",
                ct
            );
            var effects = await desk.EffectsAsync();
            effects.Values.ShouldAllBe(count => count == 1);
            // What the caller could not know to be accepted may have been, and nothing else.
            effects.Keys.Except(accepted).ShouldBeSubsetOf(load.Unknown.Concat(another.Unknown));
        }

        (await CountAsync(pair.First, ct)).ShouldBe(left);
        (await desk.ParkedAsync()).ShouldBeEmpty();
        away.ShouldBeLessThan(TimeSpan.FromSeconds(30));
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{load.Accepted.Count} accepted, {load.Unknown.Count} unknown; first effect {away.TotalSeconds:0.0} s after the kill"
        );

        await pair.DemoteFirstAsync(ct);
        Exception?[] faults =
        [
            await Record.ExceptionAsync(() => A_list_of_hosts_leads_to_the_primary(pair)),
            await Record.ExceptionAsync(() => named.Leaves_the_standby_when_the_name_does(ct)),
        ];
        faults.OfType<Exception>().ShouldBeEmpty();
    }

    private static async Task A_list_of_hosts_leads_to_the_primary(PostgresPair pair)
    {
        var list = new NpgsqlConnectionStringBuilder(pair.ConnectionString);
        list.Remove("Target Session Attributes");
        var url = $"postgres://{list.Username}:{list.Password}@{list.Host}/{list.Database}";
        foreach (
            var (address, adopts, isStandby) in new[]
            {
                (list.ConnectionString, false, false),
                (list.ConnectionString, true, false),
                (url, false, false),
                (url + "?target_session_attrs=any", false, true),
            }
        )
        {
            await using var client = new StoreClient(address, adopts);
            (await client.IsOnStandbyAsync()).ShouldBe(isStandby);
        }
    }

    private static async Task<long> CountAsync(string server, CancellationToken ct)
    {
        await using var source = NpgsqlDataSource.Create(server);
        await using var command = source.CreateCommand("SELECT count(*) FROM effects");
        return (long)(await command.ExecuteScalarAsync(ct))!;
    }

    private static async Task EndSessionsAsync(string server, CancellationToken ct)
    {
        await using var source = NpgsqlDataSource.Create(server);
        await using var command = source.CreateCommand(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()"
        );
        await command.ExecuteNonQueryAsync(ct);
    }

    /// <summary>Processes that know the primary by one name, as a managed service provides it. They have a database of their own.</summary>
    private sealed class OneName(PostgresPair pair, TcpProxy name, EndpointHost desk, string address) : IAsyncDisposable
    {
        public TcpProxy Name => name;

        public static async Task<OneName> OpenAsync(PostgresPair pair, CancellationToken ct)
        {
            await StoreClient.AskAsync(pair.First, "CREATE DATABASE named");
            var settings = new NpgsqlConnectionStringBuilder(pair.First) { Database = "named", Pooling = true };
            await StoreClient.AskAsync(settings.ConnectionString, StoreClient.Table);
            var name = new TcpProxy(settings.Host!, settings.Port);
            settings.Port = name.Port;
            var broker = await (await TestServers.Rabbit(ct)).NewVirtualHostAsync(ct);
            return new OneName(
                pair,
                name,
                await EndpointHost.OpenAsync(broker.ToString(), settings.ConnectionString),
                settings.ConnectionString
            );
        }

        public async Task Leaves_the_standby_when_the_name_does(CancellationToken ct)
        {
            await using var writer = new StoreClient(address);
            await using var adopting = new StoreClient(address, adopts: true);
            await using var reader = new StoreClient(address);
            var message = desk.Message(Guid.CreateVersion7());
            Func<Task>[] writes =
            [
                () => desk.AcceptAsync(message),
                writer.InGroupAsync,
                adopting.InTransactionAsync,
                writer.AsApplicationAsync,
            ];
            name.Mend();
            (await reader.IsOnStandbyAsync()).ShouldBeTrue();
            foreach (var write in writes)
            {
                (await Should.ThrowAsync<PostgresException>(write)).SqlState.ShouldBe(PostgresErrorCodes.ReadOnlySqlTransaction);
            }

            name.Redirect(new NpgsqlConnectionStringBuilder(pair.Second).Port);

            var clock = Stopwatch.StartNew();
            await Task.WhenAll([
                .. writes.Select(StoreClient.SucceedsSoonAsync),
                Eventually.Until(async () => !await reader.IsOnStandbyAsync(), StoreClient.Recovery, "the reader to leave", ct),
                Eventually.Until(async () => await desk.EffectCountAsync() == 1, StoreClient.Recovery, "an effect", ct),
            ]);
            TestContext.Current.TestOutputHelper!.WriteLine($"All work again {clock.Elapsed.TotalSeconds:0.0} s after the name has moved");
        }

        public async ValueTask DisposeAsync()
        {
            await desk.DisposeAsync();
            await name.DisposeAsync();
        }
    }
}
