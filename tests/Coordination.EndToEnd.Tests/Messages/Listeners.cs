using System.Collections.Concurrent;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.EndToEnd.Tests.Messages;

/// <summary>A host with an agent that executes the scripts of a test. Its steps are suspended as soon as they wait.</summary>
internal sealed class Listeners : IAsyncDisposable
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    public static readonly TimeSpan Long = TimeSpan.FromHours(1);

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("messages-");
    private readonly ConcurrentDictionary<string, Func<AgentContext, CancellationToken, Task<string>>> scripts = new(
        StringComparer.Ordinal
    );
    private IHost host = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public string? Database { get; private set; }
    public RunClient Runs => Get<RunClient>();
    public IUnitOfWorkFactory Units => Get<IUnitOfWorkFactory>();

    public T Get<T>()
        where T : notnull => host.Services.GetRequiredService<T>();

    public static async Task<Listeners> CreateAsync(
        bool onServers,
        bool start = true,
        bool strictReplay = false,
        TimeSpan? lookAfter = null,
        Action<IServiceCollection>? configure = null,
        string defaults = TestDefaults.Newest
    )
    {
        var fleet = new Listeners();
        var broker = onServers ? await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token) : null;
        var database = fleet.Database = onServers ? await (await TestServers.Postgres(Token)).NewInstallationAsync(Token) : null;
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder
            .Services.AddCoordinationDefaults(defaults)
            .AddCoordination(backbone =>
                (
                    onServers
                        ? backbone.UseRabbitMq($"{broker}").UsePostgres(database!)
                        : backbone.UseInMemory().UseSqlite(Path.Combine(fleet.folder.FullName, "test.db"))
                )
                    .AddRuns(runs => runs.LookAfter = lookAfter ?? runs.LookAfter)
                    .AddConsensus()
            );
        builder
            .Services.AddSingleton(fleet)
            .AddAgent<Listener>(
                "listener",
                agent => (agent.Concurrency, agent.WaitInPlace, agent.StrictReplay) = (32, TimeSpan.Zero, strictReplay)
            );
        configure?.Invoke(builder.Services);
        fleet.host = builder.Build();
        await fleet.Get<IServiceProvider>().MigrateFromTemplateAsync(Token);
        await (start ? fleet.StartAsync() : Task.CompletedTask);
        return fleet;
    }

    public Task StartAsync() => host.StartAsync(Token);

    public Job JobOf(Func<AgentContext, CancellationToken, Task<string>> script)
    {
        var job = new Job($"{Guid.NewGuid()}");
        scripts[job.Script] = script;
        return job;
    }

    public RunPlan PlanOf(Func<AgentContext, CancellationToken, Task<string>> script, TimeSpan? timeout = null) =>
        Plan.Named("messages").Step("one", "listener", JobOf(script), timeout: timeout).Build();

    public Task<Guid> SubmitAsync(Func<AgentContext, CancellationToken, Task<string>> script, TimeSpan? timeout = null) =>
        Runs.SubmitAsync(PlanOf(script, timeout), cancellationToken: Token);

    public Task<MessageReceipt> SendAsync(Guid run, object? payload, string? id = null, string name = "chat") =>
        Runs.SendAsync(run, name, payload, id, Token);

    /// <summary>Waits for the run to complete, and returns what its scripts returned.</summary>
    public async Task<string> OutputAsync(Guid run)
    {
        var end = await Runs.WaitAsync(run, MaxWait, Token);
        end.Status.ShouldBe("completed", $"{end.Reason}: {end.Detail}{end.Problems}");
        return string.Join('|', end.Outputs.Values.Select(output => output.GetString()));
    }

    public Task WaitsAsync(Guid run, string name = "chat") =>
        UntilAsync(
            $"coord_v1_waits WHERE run_id = @run AND reason = 'message' AND waits_for = 'a message ''{name}''' AND ends_at > since",
            run
        );

    public Task UntilAsync(string rows, Guid run) => Eventually.Until(async () => await CountAsync(rows, run) > 0, MaxWait, rows, Token);

    public async Task<long> CountAsync(string rows, Guid run) =>
        (
            await Units.QueryAsync(
                new Statement($"SELECT count(*) FROM {Units.Dialect.Table(rows)}", ("run", run, ColumnKind.Uuid)),
                row => row.GetInt64(0),
                Token
            )
        )[0];

    public Task ChangeAsync(string update, Guid run) =>
        Units.ExecuteAsync(
            new Statement($"UPDATE {Units.Dialect.Table(update)} WHERE run_id = @run", ("run", run, ColumnKind.Uuid)),
            Token
        );

    /// <summary>Receives the messages named <c>chat</c> up to one that says <c>end</c>.</summary>
    public static async Task<string> ListenAsync(AgentContext context, CancellationToken cancellationToken)
    {
        var heard = new List<string>();
        while (await context.ReceiveAsync<string>("chat", Long, cancellationToken) is { Payload: not "end" } message)
            heard.Add(message.Payload);
        return string.Join(',', heard);
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync(CancellationToken.None);
        host.Dispose();
        folder.Delete(recursive: true);
    }

    public sealed record Job(string Script);

    private sealed class Listener(Listeners fleet) : IAgent<Job, string>
    {
        public Task<string> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken) =>
            fleet.scripts[job.Script](context, cancellationToken);
    }
}
