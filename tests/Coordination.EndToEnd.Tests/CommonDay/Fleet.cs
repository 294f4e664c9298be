using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests.CommonDay;

/// <summary>A process that hosts runs, and workers that come and go beside it, on a real broker and database. Every message travels through the broker.</summary>
internal sealed class Fleet : IAsyncDisposable
{
    public static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);
    private readonly Uri broker;
    private readonly string database;
    private readonly IHost host;
    private readonly Action<IServiceCollection>? each;
    private readonly List<IHost> workers = [];

    private Fleet(Uri broker, string database, IHost host, Action<IServiceCollection>? each) =>
        (this.broker, this.database, this.host, this.each) = (broker, database, host, each);

    private string? Defaults { get; init; }

    private Action<CoordinationBuilder>? Engine { get; init; }

    public Uri Broker => broker;

    public string Database => database;

    public RunClient Runs => host.Services.GetRequiredService<RunClient>();

    public EffectClient Effects => host.Services.GetRequiredService<EffectClient>();

    public ITimers Timers => host.Services.GetRequiredService<ITimers>();

    public IUnitOfWorkFactory Units => host.Services.GetRequiredService<IUnitOfWorkFactory>();

    /// <summary>Returns a service of the first host and of each worker.</summary>
    public IReadOnlyList<T> All<T>()
        where T : notnull => [.. workers.Prepend(host).Select(process => process.Services.GetRequiredService<T>())];

    /// <summary>Starts the host. <paramref name="each"/> and <paramref name="engine"/> configure it, and every worker.</summary>
    public static async Task<Fleet> StartAsync(
        CancellationToken ct,
        Action<RunsOptions>? runs = null,
        Action<IServiceCollection>? each = null,
        string? defaults = null,
        Action<CoordinationBuilder>? engine = null
    )
    {
        var amqp = await (await TestServers.Rabbit(ct)).NewVirtualHostAsync(ct);
        var store = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        var runsHost = Build(
            amqp,
            store,
            builder =>
            {
                builder.Services.AddWorkersSchema();
                builder.Services.AddRunClient();
                each?.Invoke(builder.Services);
            },
            engine
                + (
                    backbone =>
                        backbone.AddRuns(options =>
                        {
                            options.QueueAllowance = TimeSpan.FromMilliseconds(200);
                            runs?.Invoke(options);
                        })
                ),
            defaults
        );
        await runsHost.Services.MigrateFromTemplateAsync(ct);
        await runsHost.StartAsync(ct);
        return new Fleet(amqp, store, runsHost, each) { Defaults = defaults, Engine = engine };
    }

    /// <summary>Starts a process with agents; returns when the fleet knows them.</summary>
    public async Task<IHost> WorkAsync(Action<IServiceCollection> agents, params string[] types)
    {
        var worker = Build(broker, database, builder => (agents + each)(builder.Services), Engine ?? (_ => { }), Defaults);
        workers.Add(worker);
        await worker.StartAsync();
        await Eventually.Until(
            async () => !types.Except(await Runs.GetAgentTypesAsync(), StringComparer.Ordinal).Any(),
            Soon,
            $"{string.Join(", ", types)} to be known"
        );
        return worker;
    }

    /// <summary>Starts a further host of runs, and returns its client.</summary>
    public async Task<RunClient> AddHostAsync()
    {
        var other = Build(broker, database, builder => builder.Services.AddRunClient(), backbone => backbone.AddRuns());
        workers.Add(other);
        await other.StartAsync();
        return other.Services.GetRequiredService<RunClient>();
    }

    public Task StopFirstHostAsync() => host.StopAsync();

    public Task<Guid> SubmitAsync(RunPlan plan) => Runs.SubmitAsync(plan);

    /// <summary>A program that stores its messages and ends: others send them, in whatever order they find them.</summary>
    public IHost Passer() =>
        Build(
            broker,
            database,
            builder =>
            {
                builder.Services.AddRunClient();
                builder.Services.Configure<PostgresStoreOptions>(store => store.Grace = TimeSpan.Zero);
            },
            _ => { }
        );

    public async Task<IReadOnlyList<RunInfo>> EndsAsync(IEnumerable<Guid> runs)
    {
        var ends = new List<RunInfo>();
        foreach (var run in runs)
            ends.Add(await Runs.WaitAsync(run, Soon));
        return ends;
    }

    public async Task<long> CountAsync(string view, string condition) =>
        (await Units.QueryAsync(new Statement($"SELECT count(*) FROM coordination.{view} WHERE {condition}"), row => row.GetInt64(0)))[0];

    public Task UntilAsync(long count, string view, string condition) =>
        Eventually.Until(async () => await CountAsync(view, condition) == count, Soon, $"{count} of {view} where {condition}");

    private static IHost Build(
        Uri broker,
        string database,
        Action<HostApplicationBuilder> parts,
        Action<CoordinationBuilder> more,
        string? defaults = null
    )
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        if (defaults is not null)
            builder.Services.AddCoordinationDefaults(defaults);
        builder.Services.AddCoordination(backbone =>
        {
            backbone.UseRabbitMq(broker.ToString()).UsePostgres(database);
            more(backbone);
        });
        builder.Services.Configure<OutboxOptions>(outbox => outbox.HandOver = false);
        parts(builder);
        return builder.Build();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in workers.Append(host))
        {
            await process.StopAsync();
            process.Dispose();
        }
    }
}
