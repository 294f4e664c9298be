using System.Collections.Concurrent;
using System.Data.Common;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests.Submissions;

/// <summary>Agents that finish no step until a test lets them, and their limits. On servers there are two hosts.</summary>
public abstract class AdmissionSite(bool onServers) : IAsyncLifetime
{
    public static readonly AgentContract<Job, Job> Work = new("work");

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("admission-");
    private readonly ConcurrentDictionary<Guid, TaskCompletionSource> gates = new();
    private readonly ConcurrentDictionary<Guid, bool> submitting = new();
    private readonly List<IHost> hosts = [];
    private string database = "";

    internal T Get<T>()
        where T : notnull => hosts[0].Services.GetRequiredService<T>();

    public RunClient NewClient() => new(Get<IUnitOfWorkFactory>(), Get<EnvelopeFactory>(), TimeProvider.System);

    public DbConnection Connect() =>
        onServers ? new NpgsqlConnection(database) : new SqliteConnection($"Data Source={database};Pooling=False");

    public string Database => database;

    /// <summary>The first and the last call of each root run's steps, in their order.</summary>
    public ConcurrentQueue<(Guid Run, bool IsFirst)> Calls { get; } = new();

    public TaskCompletionSource Gate(Guid run) => gates.GetOrAdd(run, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

    /// <summary>Completes when a step that submits a detached run is executed again.</summary>
    public TaskCompletionSource Retried { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async ValueTask InitializeAsync()
    {
        await InstallAsync();
        await StartAsync();
    }

    public Task StartAsync() => Task.WhenAll(hosts.Select(host => host.StartAsync(TestContext.Current.CancellationToken)));

    public async Task InstallAsync()
    {
        var token = TestContext.Current.CancellationToken;
        var broker = onServers ? await (await TestServers.Rabbit(token)).NewVirtualHostAsync(token) : null;
        database = onServers
            ? await (await TestServers.Postgres(token)).NewInstallationAsync(token)
            : Path.Combine(folder.FullName, "test.db");
        for (var i = 0; i < (onServers ? 2 : 1); i++)
        {
            var builder = Generic.CreateEmptyApplicationBuilder(null);
            builder.Services.AddCoordination(c =>
                (onServers ? c.UseRabbitMq($"{broker}").UsePostgres(database) : c.UseInMemory().UseSqlite(database)).AddRuns(runs =>
                    runs.MaxDeadline = TimeSpan.FromDays(10)
                )
            );
            builder
                .Services.AddErasureClient()
                .AddSingleton(this)
                .AddAgent<Worker>(Work)
                .AddAgent<Worker>("flood")
                .AddAgent<Worker>("single");
            hosts.Add(builder.Build());
        }
        await hosts[0].Services.MigrateFromTemplateAsync(token);
        var limits = Get<AdmissionClient>();
        await Task.WhenAll([
            limits.SetAsync(AdmissionScope.Agent, "flood", "ana", runs: 10, cancellationToken: token),
            limits.SetAsync(AdmissionScope.Agent, "single", "ana", runs: 1, cancellationToken: token),
            limits.SetAsync(AdmissionScope.Caller, "one-*", "ana", runs: 1, cancellationToken: token),
            limits.SetAsync(AdmissionScope.Caller, "t*", "ana", runs: 0, cancellationToken: token),
            limits.SetAsync(AdmissionScope.Caller, "three-*", "ana", runs: 3, cancellationToken: token),
        ]);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in hosts)
        {
            await host.StopAsync();
            host.Dispose();
        }
        folder.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }

    public sealed class InFile() : AdmissionSite(onServers: false);

    public sealed class OnServers() : AdmissionSite(onServers: true);

    public sealed record Job(bool HasChild = false, decimal Usd = 0, Guid? Detached = null, bool Fails = false);

    private sealed class Worker(AdmissionSite site, RunClient runs) : IAgent<Job, Job>
    {
        private static readonly EffectTool Paid = new("paid", EffectClass.Idempotent) { MostCostUsd = 100 };

        public async Task<Job> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken)
        {
            site.Calls.Enqueue((context.RootRunId, true));
            await site.Gate(context.RootRunId).Task.WaitAsync(cancellationToken);
            if (job.Fails && context.Attempt == 1)
                throw new PermanentFailure("The job is invalid.");
            if (job.HasChild)
                await context.CallAsync("child", Plan.Named("child").Step("one", "single", new Job()), cancellationToken);
            if (job.Detached is { } detached)
            {
                if (!site.submitting.TryAdd(context.RunId, true) && site.Retried.TrySetResult())
                    await site.Gate(detached).Task.WaitAsync(cancellationToken);
                var options = new SubmitOptions
                {
                    RunId = detached,
                    Requester = "one-step",
                    Detached = true,
                };
                await runs.SubmitAsync(Plan.Named("detached").Step("one", "work", new Job()), options, cancellationToken);
            }
            if (job.Usd > 0)
                await context.Effect(Paid, job, (_, _) => Task.FromResult(true));
            site.Calls.Enqueue((context.RootRunId, false));
            return job;
        }
    }
}
