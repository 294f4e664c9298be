using Coordination.Faults.Checker;
using Coordination.Testing;
using Npgsql;

namespace Coordination.Faults.Day;

/// <summary>
/// What happens to a fleet on any day, one thing after the other while work comes in and a quarter of it is cancelled: workers away, too few, one frozen, one version
/// alone, queues emptied, and the database restored beside an empty broker. Nobody is killed, and nothing may fail for it.
/// </summary>
public sealed class DaySuite(DaySettings settings, Action<string> tell)
{
    private static readonly string[] Queues = ["agent-hold", "agent-pay", "coordination-runs"];

    public async Task<DayReport> RunAsync(CancellationToken ct)
    {
        var started = TimeProvider.System.GetUtcNow();
        var logs = Directory
            .CreateDirectory(
                Path.Combine(settings.Reports ?? Suite.DefaultReports(), $"{started:yyyyMMdd-HHmmss}-day-seed{settings.Seed}", "logs")
            )
            .FullName;
        await using var world = await World.StartAsync(brokerNodes: 1, ct);
        await using var fleet = new DayFleet(world, settings, logs);
        await fleet.MigrateAsync(ct);
        await world.WatchAsync(ct);
        // Both versions are known before the first plan names one.
        foreach (var name in new[] { "host", "old", "new", "feeder" })
            await fleet.StartAsync(name, ct);
        await Task.Delay(settings.Each / 4, ct);

        var violations = new List<Violation>();
        async Task HappensAsync(string what, Func<Task> begin, Func<Task> end)
        {
            tell(what);
            await begin();
            await Task.Delay(settings.Each, ct);
            await end();
        }

        await HappensAsync("workers away", () => StopAsync(DayFleet.Workers), () => StartAsync(DayFleet.Workers));
        await HappensAsync(
            "too few",
            async () =>
            {
                await StopAsync(DayFleet.Workers);
                await fleet.StartAsync("old", ct, places: 1);
                await fleet.StartAsync("new", ct, places: 1);
            },
            async () =>
            {
                await StopAsync(DayFleet.Workers);
                await StartAsync(DayFleet.Workers);
            }
        );
        await HappensAsync("one frozen", () => fleet["new"].FreezeAsync(), () => fleet["new"].ContinueAsync());
        await HappensAsync("only the old version", () => StopAsync("new"), () => StartAsync("new"));
        await HappensAsync("only the new version", () => StopAsync("old"), () => StartAsync("old"));
        await HappensAsync("queues emptied", () => EmptyAsync(world), () => EmptyAsync(world));

        tell("database restored, broker empty");
        await StopAsync(["feeder", .. DayFleet.Workers, "host"]);
        fleet.Database = await RestoredAsync(world, ct);
        await world.Broker.Ctl("delete_vhost", "/");
        await world.Broker.Ctl("add_vhost", "/");
        await world.Broker.Ctl("set_permissions", "-p", "/", new Uri(world.Broker.Address).UserInfo.Split(':')[0], ".*", ".*", ".*");
        await StartAsync(["host", .. DayFleet.Workers, "feeder"]);
        await Task.Delay(settings.Each / 2, ct);

        tell("the last orders are taken");
        await fleet["feeder"].SayAsync("stop feeding");
        await using var store = NpgsqlDataSource.Create(fleet.Database);
        var settled = await SettlesAsync(store, ct);
        await StopAsync(["feeder", .. DayFleet.Workers, "host"]);
        await using var product = await Moment.OfAsync(store, ct);
        await using var outside = await Moment.OfAsync(world.Ledger, ct);
        var evidence = await DayEvidence.ReadAsync(product, outside, ct);
        if (!settled)
            violations.Add(new Violation("BKP-01", $"not all had ended {settings.MaxWait} after the last order"));
        violations.AddRange(DayChecks.Check(evidence));
        var report = new DayReport(evidence, violations, TimeProvider.System.GetUtcNow() - started);
        await File.WriteAllTextAsync(Path.Combine(logs, "..", "report.txt"), report.Summary(), ct);
        tell($"{violations.Count} violations; {logs}");
        return report;

        async Task StopAsync(params string[] names) => violations.AddRange(await fleet.StopAsync(ct, names));

        async Task StartAsync(params string[] names)
        {
            foreach (var name in names)
                await fleet.StartAsync(name, ct);
        }
    }

    private static async Task EmptyAsync(World world)
    {
        foreach (var queue in Queues)
            await world.Broker.Ctl("purge_queue", queue);
    }

    /// <summary>As a dump of the stopped system is when it is read back.</summary>
    private static async Task<string> RestoredAsync(World world, CancellationToken ct)
    {
        var database = new NpgsqlConnectionStringBuilder(world.Database);
        var (name, restored) = (database.Database!, database.Database + "_restored");
        NpgsqlConnection.ClearAllPools();
        database.Database = "postgres";
        database.Pooling = false;
        await using var server = NpgsqlDataSource.Create(database.ConnectionString);
        await using var copy = server.CreateCommand($"CREATE DATABASE \"{restored}\" TEMPLATE \"{name}\"");
        await copy.ExecuteNonQueryAsync(ct);
        return new NpgsqlConnectionStringBuilder(world.Database) { Database = restored }.ConnectionString;
    }

    private async Task<bool> SettlesAsync(NpgsqlDataSource store, CancellationToken ct)
    {
        try
        {
            await Eventually.Until(
                async () =>
                {
                    await using var open = store.CreateCommand("SELECT count(*) FROM coordination.run WHERE ended_at IS NULL");
                    return (long)(await open.ExecuteScalarAsync(ct))! == 0;
                },
                settings.MaxWait,
                "all runs to end",
                ct
            );
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }
}
