using System.Text.Json;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>The backbone as the pages set it up: <c>coordination host</c> on real servers, agents in a program of their own, settings in the environment.</summary>
public sealed class Served : IAsyncLifetime
{
    private const string Voters = """
        {
          "voters": [{ "name": "says-yes", "family": "a" }, { "name": "says-no", "family": "b" }, { "name": "abstains", "family": "c" }],
          "policies": [{ "name": "both", "domain": "tests", "voters": ["says-yes", "says-no", "abstains"] }]
        }
        """;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private readonly Dictionary<string, string?> environment = new(StringComparer.OrdinalIgnoreCase);
    private readonly CancellationTokenSource stop = new();
    private readonly string consensus = Path.GetTempFileName();
    private Task<Typed>? host;
    private IHost? agents;

    public IServiceProvider Agents => agents!.Services;

    public string Database => environment["Coordination__Database"]!;

    public string Url => environment["Coordination__Urls"]!;

    /// <summary>What <c>migrate --check --json</c> and <c>migrate --json</c> said of an empty database.</summary>
    internal (Typed Check, Typed Applied) Migrated { get; private set; }

    public async ValueTask InitializeAsync()
    {
        var (postgres, rabbit) = (TestServers.Postgres(default), TestServers.Rabbit(default));
        var database = await (await postgres).NewDatabaseAsync();
        var broker = (await (await rabbit).NewVirtualHostAsync(default)).ToString();
        await File.WriteAllTextAsync(consensus, Voters);
        environment["Coordination__Database"] = database;
        environment["Coordination__Broker"] = broker;
        environment["Coordination__Urls"] = $"http://127.0.0.1:{FreePort.Next()}";
        environment["Coordination__ConsensusFile"] = consensus;
        // Every message travels through the broker, which says who sent it.
        environment["Coordination__Outbox__HandOver"] = "false";
        Migrated = (await RunAsync("coordination migrate --check --json"), await RunAsync("coordination migrate --json"));
        host = Task.Run(() => Typed.RunAsync("coordination host", environment, cancellationToken: stop.Token));

        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(coordination => coordination.UseRabbitMq(broker).UsePostgres(database));
        builder.Services.AddFleet();
        agents = builder.Build();
        await agents.StartAsync();
        await Eventually.Until(
            async () =>
                host.IsCompleted
                || (
                    (await RunAsync($"coordination health --url {Url}")).ExitCode == 0
                    && (await Agents.GetRequiredService<RunClient>().GetAgentTypesAsync()).Count >= Fleet.AgentTypes
                ),
            MaxWait,
            "the host and the agents"
        );
        host.IsCompleted.ShouldBeFalse(host.IsCompleted ? (await host).Error : "");
    }

    public async ValueTask DisposeAsync()
    {
        if (agents is not null)
        {
            await agents.StopAsync();
            agents.Dispose();
        }
        await stop.CancelAsync();
        if (host is not null)
            await host;
        stop.Dispose();
        File.Delete(consensus);
    }

    internal Task<Typed> RunAsync(string line, string input = "", LiveOutput? live = null) =>
        Typed.RunAsync(line, environment, input, live, TestContext.Current.CancellationToken);

    /// <summary>The line's JSON once it is as it should be.</summary>
    internal async Task<JsonElement> UntilAsync(string line, Func<JsonElement, bool> reached)
    {
        var typed = await RunAsync(line);
        await Eventually.Until(
            async () => reached((typed = await RunAsync(line)).Json),
            MaxWait,
            $"{line} to say so",
            TestContext.Current.CancellationToken
        );
        return typed.Json;
    }

    /// <summary>Hands a plan of one step over and waits until it waits for a person.</summary>
    internal async Task<Guid> WaitingAsync(string agent)
    {
        var run = (await RunAsync("coordination submit - --json", Plan(agent))).Json.GetProperty("runId").GetGuid();
        await UntilAsync(
            $"coordination runs show {run} --json",
            shown => shown.GetProperty("steps")[0].GetProperty("status").GetString() == "input-wait"
        );
        return run;
    }

    internal static string Plan(string agent, string more = "") =>
        $$"""{ "name": "work", "steps": [{ "id": "one", "agentType": "{{agent}}", "input": { "text": "a" }{{more}} }] }""";
}

[CollectionDefinition(Name)]
public sealed class OnServers : ICollectionFixture<Served>
{
    public const string Name = "On servers";
}
