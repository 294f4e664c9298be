using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Coordination.Gateway.Tests.Conformance;

/// <summary>A host on PostgreSQL and RabbitMQ, and gateways as processes. Its cases run side by side in one program, so one fault meets them all.</summary>
internal sealed class Installation(Sdk sdk, IHost host, Uri broker, string database) : IAsyncDisposable
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private static readonly string[] Tool = ["dotnet", Path.Combine(AppContext.BaseDirectory, "coordination.dll")];

    private readonly List<Child> gateways = [];
    private (string, string)[] login = [("Coordination__Broker", broker.AbsoluteUri), ("Coordination__Database", database)];

    public List<Case> Cases { get; } = [];

    public IEnumerable<(string Name, string Value)> Login => login;

    public RunClient Runs => host.Services.GetRequiredService<RunClient>();

    public static async Task<Installation> StartAsync(string sdk)
    {
        var token = TestContext.Current.CancellationToken;
        var broker = await (await TestServers.Rabbit(token)).NewVirtualHostAsync(token);
        var database = await (await TestServers.Postgres(token)).NewInstallationAsync(token);
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddCoordination(coordination => coordination.UseRabbitMq(broker.AbsoluteUri).UsePostgres(database).AddRuns());
        builder.Services.AddRunClient();
        var host = builder.Build();
        await host.Services.GetRequiredService<Persistence.SchemaMigrator>().MigrateAsync(cancellationToken: token);
        await host.StartAsync(token);
        return new Installation(Sdk.Named(sdk), host, broker, database);
    }

    /// <summary>Gives the gateways that start afterwards a team's login.</summary>
    public async Task AddTeamAsync()
    {
        var rabbit = await TestServers.Rabbit(TestContext.Current.CancellationToken);
        var management = $"http://{rabbit.Amqp.UserInfo}@{rabbit.Management.Authority}";
        using var command = new Child(
            [.. Tool, "teams", "add", $"t{Guid.NewGuid():N}"[..12], "--agents", "caller,counter,errand", "--management", management],
            login
        );
        (await command.ExitCodeAsync()).ShouldBe(0, command.Output);
        login = Array.ConvertAll(login, variable => (variable.Item1, Printed(variable.Item1 + "=")));

        string Printed(string prefix) =>
            command.Output.Split('\n').Single(line => line.StartsWith(prefix, StringComparison.Ordinal))[prefix.Length..].Trim('\'', '"');
    }

    public Child StartGateway(string defaults = TestDefaults.Newest)
    {
        gateways.Add(
            new Child(
                [.. Tool, "gateway", "--", .. sdk.Agents],
                [
                    .. login,
                    (TestDefaults.Variable, defaults),
                    ("Coordination__Worker__LeaseTtl", "00:00:05"),
                    ("Coordination__Worker__PollInterval", "00:00:00.2"),
                    ("Coordination__Worker__CancelGrace", "00:00:00.2"),
                    ("Coordination__Worker__ShutdownGrace", "00:00:30"),
                ]
            )
        );
        return gateways[^1];
    }

    /// <summary>Starts a case for each effect class and moment, and returns when all wait there.</summary>
    public async Task ReachAsync(IEnumerable<Moment> moments, TimeSpan stepTimeout)
    {
        await UntilAsync(async () => (await Runs.GetAgentTypesAsync()).Contains("caller"), "the gateway to announce its agents");
        Cases.AddRange(moments.SelectMany(Case.At));
        await Task.WhenAll(Cases.Select(one => one.SubmitAsync(Runs, stepTimeout)));
        await UntilAsync(() => Task.FromResult(Cases.TrueForAll(one => one.IsWaiting)), "each case to reach its moment");
    }

    /// <summary>Freezes the program while the intents of the cases at <see cref="Moment.Unread"/> wait for their commit.</summary>
    public async Task FreezeAsync()
    {
        var unread = Cases.FindAll(one => one.Moment == Moment.Unread);
        await using var source = NpgsqlDataSource.Create(database);
        await using var connection = await source.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await using var block = new NpgsqlCommand("LOCK TABLE coordination.effect_journal IN EXCLUSIVE MODE", connection);
        await block.ExecuteNonQueryAsync();
        unread.ForEach(one => one.Release());
        await UntilAsync(() => Task.FromResult(unread.TrueForAll(one => one.HasRequested)), "the agents to request their effects");
        await Child.SignalAsync(Cases[0].ProgramId, "STOP");
    }

    public async Task TimeOutAsync()
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var count = source.CreateCommand("SELECT count(*) FROM coordination.coord_v1_steps WHERE attempt > 1");
        await UntilAsync(async () => (long)(await count.ExecuteScalarAsync())! == Cases.Count, "each step to time out");
    }

    public async Task EndAsync()
    {
        foreach (var one in Cases)
            await one.EndAsync(Runs);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var line in Cases.Select(one => $"{one}").Concat(gateways.Select(gateway => gateway.Output)))
            TestContext.Current.TestOutputHelper?.WriteLine(line);
        gateways.ForEach(gateway => gateway.Dispose());
        Cases.ForEach(one => one.Dispose());
        await host.StopAsync();
        host.Dispose();
    }

    private static Task UntilAsync(Func<Task<bool>> condition, string what) => Eventually.Until(condition, MaxWait, what);
}
