using System.Collections.Concurrent;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Consensus;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Generic = Microsoft.Extensions.Hosting.Host;

namespace Coordination.Host.Tests.Feed;

/// <summary>A host with a worker whose agent runs the code that a test gives it.</summary>
public abstract class FeedInstallation : IAsyncLifetime
{
    private readonly ConcurrentDictionary<string, Func<AgentContext, Task<string>>> scripts = new(StringComparer.Ordinal);
    private IHost host = null!;

    public RunClient Runs => Get<RunClient>();

    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    internal T Get<T>()
        where T : notnull => host.Services.GetRequiredService<T>();

    /// <summary>Returns the input of a step that runs this code.</summary>
    public Job Does(Func<AgentContext, Task> script) =>
        Returns(async context =>
        {
            await script(context);
            return "done";
        });

    public Job Returns(Func<AgentContext, Task<string>> script)
    {
        var job = new Job($"{Guid.NewGuid()}");
        scripts[job.Script] = script;
        return job;
    }

    public Task<Guid> SubmitAsync(Func<AgentContext, Task> script) =>
        Runs.SubmitAsync(
            Plan.Named("writes")
                .Step(
                    "one",
                    "writer",
                    Does(script),
                    retry: new RetryPolicy
                    {
                        MaxAttempts = 3,
                        BaseDelayMs = 1,
                        MaxDelayMs = 1,
                    }
                ),
            cancellationToken: Cancel
        );

    /// <summary>Executes SQL about a run, with <c>§</c> before each table.</summary>
    public Task<int> ExecuteAsync(string sql, Guid run) => Get<IUnitOfWorkFactory>().ExecuteAsync(Of(sql, run), Cancel);

    public async Task<T> ReadAsync<T>(string sql, Guid run, Func<System.Data.Common.DbDataReader, T> read) =>
        (await Get<IUnitOfWorkFactory>().QueryAsync(Of(sql, run), read, Cancel))[0];

    /// <summary>An expression for a time that is so far from now.</summary>
    public string In(TimeSpan time) => Get<IUnitOfWorkFactory>().Dialect.NowPlus($"{(long)time.TotalMilliseconds}");

    private Statement Of(string sql, Guid run) =>
        new(sql.Replace("§", Get<IUnitOfWorkFactory>().Dialect.Table(""), StringComparison.Ordinal), ("run", run, ColumnKind.Uuid));

    protected abstract Task<Action<CoordinationBuilder>> PrepareAsync();

    public async ValueTask InitializeAsync()
    {
        var choose = await PrepareAsync();
        var builder = Generic.CreateEmptyApplicationBuilder(null);
        builder.Services.AddCoordination(parts =>
        {
            choose(parts);
            parts
                .AddRuns(runs => runs.MaxSteps = 2)
                .AddConsensus(consensus =>
                {
                    string[] voters = ["refund", "review", "refuse"];
                    foreach (var voter in voters)
                        consensus.Voters.Add(new VoterProfile { Name = voter, Family = voter });
                    consensus.Policies.Add(new BallotPolicy { Name = "refund", Voters = [.. voters] });
                });
        });
        builder.Services.AddSingleton(this).AddRunClient().AddAgent<Writer>("writer", agent => agent.Concurrency = 100);
        builder.Services.AddVoter<Partisan>("refund").AddVoter<Partisan>("review").AddVoter<Partisan>("refuse");
        builder.Services.ConfigureWorkers(workers => workers.PollInterval = TimeSpan.FromMilliseconds(50));
        host = builder.Build();
        await Get<IServiceProvider>().MigrateFromTemplateAsync(Cancel);
        await host.StartAsync(Cancel);
    }

    public virtual async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    public sealed record Job(string Script);

    public sealed record Result(string Text);

    private sealed class Writer(FeedInstallation installation) : IAgent<Job, Result>
    {
        public async Task<Result> ExecuteAsync(Job input, AgentContext context, CancellationToken cancellationToken) =>
            new(await installation.scripts[input.Script](context).WaitAsync(cancellationToken));
    }

    /// <summary>Votes for the option of its own name, so that people must decide.</summary>
    private sealed class Partisan : IVoter
    {
        public Task<VoteAnswer> VoteAsync(VoteQuestion question, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(VoteAnswer.For(context.AgentType, 0.9));
    }

    public sealed class Embedded : FeedInstallation
    {
        private readonly string folder = Directory.CreateTempSubdirectory("coordination-feed-").FullName;

        protected override Task<Action<CoordinationBuilder>> PrepareAsync() =>
            Task.FromResult<Action<CoordinationBuilder>>(parts => parts.UseInMemory().UseSqlite(Path.Combine(folder, "feed.db")));

        public override async ValueTask DisposeAsync()
        {
            await base.DisposeAsync();
            Directory.Delete(folder, recursive: true);
        }
    }

    public sealed class OnServers : FeedInstallation
    {
        public string Database { get; private set; } = "";

        protected override async Task<Action<CoordinationBuilder>> PrepareAsync()
        {
            var broker = await (await TestServers.Rabbit(Cancel)).NewVirtualHostAsync(Cancel);
            Database = await (await TestServers.Postgres(Cancel)).NewInstallationAsync(Cancel);
            return parts => parts.UseRabbitMq(broker.ToString()).UsePostgres(Database);
        }
    }
}
