using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Npgsql;

namespace Coordination.Monitor.Tests.OneCall;

[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class One_program_on_servers
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Is_a_client_a_host_and_a_worker_by_configuration(bool agentFirst)
    {
        var (database, broker) = await ServersAsync();
        await using var client = new Application(database, "Coordination:Role=Client").WithGreeter(agentFirst);
        await using var host = new Application(database, broker, "Coordination:Role=Host").WithGreeter(agentFirst);
        await using var worker = new Application(database, broker, "Coordination:Role=Worker").WithGreeter(agentFirst);

        var clientStart = client.StartAsync();
        await WaitsAsync(client, "Run `coordination migrate`, or start a process in the role Host");
        clientStart.IsCompleted.ShouldBeFalse();
        await host.StartAsync();
        await clientStart;
        var run = await client.Runs.SubmitAsync(Application.Greeting, new("Ada"));
        await worker.StartAsync();

        (await client.Runs.WaitAsync(run, Application.MaxWait)).Value.ShouldBe("Worker greets Ada");
        host.Get<IEnumerable<AgentRegistration>>().Concat(client.Get<IEnumerable<AgentRegistration>>()).ShouldBeEmpty();
        host.HealthChecks.ShouldBe(["coordination-outbox", "coordination-receiving"], ignoreOrder: true);
        host.Log.ShouldHaveSingleItem()
            .ShouldMatch("^Coordination runs in the role Host on the PostgreSQL database [^=]+, with the broker amqp://[^:]+@[^@]+$");
    }

    [Theory]
    [InlineData("Coordination:Migrate=false", "")]
    [InlineData("Coordination:Migrate=true", "INSERT INTO coordination.team VALUES ('shop', 'default', 'greeter', '', false, now());")]
    public async Task Leaves_the_migration_to_the_tool_by_a_setting_or_if_there_are_teams(string setting, string teams)
    {
        var (database, broker) = await ServersAsync();
        await using var host = new Application(database, broker, setting).WithGreeter();
        await host.Get<SchemaMigrator>().MigrateAsync(cancellationToken: Cancel);
        var store = host.Get<StoreDatabase>();
        await store.RunAsync($"{teams} ALTER TABLE coordination.__migrations_monitor RENAME TO hidden", Cancel);

        var start = host.StartAsync();
        await WaitsAsync(host, "Run `coordination migrate`");
        await store.RunAsync("ALTER TABLE coordination.hidden RENAME TO __migrations_monitor", Cancel);

        await Should.NotThrowAsync(start);
    }

    [Fact]
    public async Task Stops_if_its_database_does_not_exist()
    {
        var absent = new NpgsqlConnectionStringBuilder((await TestServers.Postgres(Cancel)).ConnectionString) { Database = "absent" };
        await using var client = new Application($"Coordination:Database={absent}", "Coordination:Role=Client").WithGreeter();

        (await Should.ThrowAsync<InvalidOperationException>(client.StartAsync)).Message.ShouldContain("a database that does not exist");
    }

    [Fact]
    public async Task Starts_and_serves_its_health_checks_as_a_client_while_the_database_is_unavailable()
    {
        var database = $"Coordination:Database=Host=127.0.0.1;Port={FreePort.Next()};Username=shop";
        await using var client = new Application(database, "Coordination:Role=Client").WithGreeter();
        client.App.MapHealthChecks("/health/live");

        await client.StartAsync();

        client.Log.ShouldContain(line => line.Contains("it does not answer", StringComparison.Ordinal));
    }

    private static Task WaitsAsync(Application application, string remedy) =>
        Eventually.Until(
            () => application.Log.Any(line => line.EndsWith(remedy, StringComparison.Ordinal)),
            Application.MaxWait,
            "the reason for waiting",
            Cancel
        );

    private static async Task<(string Database, string Broker)> ServersAsync()
    {
        var database = await (await TestServers.Postgres(Cancel)).NewDatabaseAsync(ct: Cancel);
        var broker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
        return ($"ConnectionStrings:coordination-database={database}", $"ConnectionStrings:coordination-broker={broker}");
    }
}
