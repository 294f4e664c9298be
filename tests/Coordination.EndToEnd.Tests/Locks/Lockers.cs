using System.Collections.Concurrent;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests.Locks;

/// <summary>What a step does, in this order: wait for the test, change a record, call a plan, ask, fail.</summary>
public sealed record Work(
    string Id,
    bool Waits = false,
    string? Adds = null,
    int Bytes = 0,
    RunPlan? Calls = null,
    bool Asks = false,
    bool Fails = false,
    bool Hangs = false
);

public sealed record Counter(int Count, string Text = "");

/// <summary>Hosts with an agent each, on one store. The agent type <c>narrow</c> has one slot.</summary>
internal sealed class Lockers : IAsyncDisposable
{
    public static readonly TimeSpan Soon = TimeSpan.FromSeconds(45);
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("locks-");
    private readonly ConcurrentDictionary<string, TaskCompletionSource> gates = new(StringComparer.Ordinal);
    private readonly List<IHost> hosts = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>What the agents have begun, with their tokens.</summary>
    public ConcurrentQueue<(string Id, long? Token)> Begun { get; } = new();

    public RunClient Runs => Get<RunClient>();
    public RecordClient Records => Get<RecordClient>();

    public T Get<T>()
        where T : notnull => hosts[0].Services.GetRequiredService<T>();

    public static async Task<Lockers> StartAsync(bool onServers, Action<RunsOptions>? options = null, int processes = 1)
    {
        var fleet = new Lockers();
        var broker = onServers ? await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token) : null;
        var database = onServers ? await (await TestServers.Postgres(Token)).NewInstallationAsync(Token) : null;
        for (var i = 0; i < processes; i++)
        {
            var builder = Host.CreateApplicationBuilder();
            builder.Logging.ClearProviders();
            builder.Services.AddCoordination(backbone =>
                (
                    onServers
                        ? backbone.UseRabbitMq(broker!.ToString()).UsePostgres(database!)
                        : backbone.UseInMemory().UseSqlite(Path.Combine(fleet.folder.FullName, "test.db"))
                ).AddRuns(runs =>
                {
                    runs.LockDelay = TimeSpan.Zero;
                    options?.Invoke(runs);
                })
            );
            builder.Services.AddSingleton(fleet).AddAgent<Locker>("locker").AddAgent<Locker>("narrow", agent => agent.Concurrency = 1);
            builder.Services.AddAgent<Cashier>("cashier");
            fleet.hosts.Add(builder.Build());
            await fleet.Get<IServiceProvider>().MigrateFromTemplateAsync(Token);
            await fleet.hosts[i].StartAsync(Token);
        }
        return fleet;
    }

    public static PlanBuilder PlanOf(Work work, string agent = "locker") =>
        Plan.Named("locks").Step("one", agent, work, compensateWith: agent);

    public Task<Guid> SubmitAsync(RunPlan plan, string? tenant = null, int process = 0) =>
        hosts[process].Services.GetRequiredService<RunClient>().SubmitAsync(plan, new() { Tenant = tenant }, Token);

    /// <summary>Submits a plan and returns when its run waits for a lock.</summary>
    public async Task<Guid> QueueAsync(RunPlan plan)
    {
        var waiting = await CountAsync("coord_v1_locks WHERE state = 'waiting'");
        var run = await SubmitAsync(plan);
        await Eventually.Until(async () => await CountAsync("coord_v1_locks WHERE state = 'waiting'") > waiting, Soon, "a waiter", Token);
        return run;
    }

    /// <summary>Submits a plan and returns when the work has begun.</summary>
    public async Task<Guid> BeginAsync(RunPlan plan, string id)
    {
        var run = await SubmitAsync(plan);
        await BegunAsync(id);
        return run;
    }

    public Task BegunAsync(string id) => Eventually.Until(() => Begun.Any(one => one.Id == id), Soon, $"{id} to begin", Token);

    public void Continue(string id) => Gate(id).TrySetResult();

    public Task<RunInfo> EndAsync(Guid run) => Runs.WaitAsync(run, Soon, Token);

    /// <summary>Waits for all runs of the store. The deadline applies to progress, because the total time depends on the machine.</summary>
    public async Task<RunInfo[]> EndInTurnsAsync(IEnumerable<Task<Guid>> submissions)
    {
        var runs = await Task.WhenAll(submissions);
        for (var ended = 0L; ended < runs.Length; )
        {
            var before = ended;
            await Eventually.Until(
                async () => (ended = await CountAsync("run WHERE ended_at IS NOT NULL")) > before,
                Soon,
                $"another run to end after {before} of {runs.Length}",
                Token
            );
        }
        return await Task.WhenAll(runs.Select(EndAsync));
    }

    public async Task<RunInfo> RunAsync(RunPlan plan) => await EndAsync(await SubmitAsync(plan));

    /// <summary>Runs the sweep until the run has ended, instead of waiting for its interval.</summary>
    public async Task<RunInfo> SweptEndAsync(Guid run)
    {
        var end = EndAsync(run);
        await Eventually.Until(
            async () =>
            {
                await Get<Sagas.Locks.LockSweep>().SweepAsync(Token);
                return end.IsCompleted;
            },
            Soon,
            "the run to end",
            Token
        );
        return await end;
    }

    public Task StopSweepsAsync() =>
        Task.WhenAll(hosts.Select(host => host.Services.GetRequiredService<Sagas.Locks.LockSweep>().StopAsync(Token)));

    public Task UntilAsync(long count, string rows) =>
        Eventually.Until(async () => await CountAsync(rows) == count, Soon, $"{count} of {rows}", Token);

    public async Task<long> CountAsync(string rows)
    {
        var units = Get<IUnitOfWorkFactory>();
        return (await units.QueryAsync(new Statement($"SELECT count(*) FROM {units.Dialect.Table(rows)}"), row => row.GetInt64(0), Token))[
            0
        ];
    }

    private TaskCompletionSource Gate(string id) => gates.GetOrAdd(id, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

    public async ValueTask DisposeAsync()
    {
        foreach (var gate in gates.Values)
            gate.TrySetResult();
        foreach (var host in hosts)
        {
            await host.StopAsync(CancellationToken.None);
            host.Dispose();
        }
        folder.Delete(recursive: true);
    }

    private sealed class Locker(Lockers fleet) : ICompensatingAgent<Work, Work>
    {
        public async Task<Work> ExecuteAsync(Work work, AgentContext context, CancellationToken cancellationToken)
        {
            fleet.Begun.Enqueue((work.Id, context.FencingToken));
            // It ignores its token, like a frozen worker.
            if (work.Waits)
                await fleet.Gate(work.Id).Task;
            if (work.Hangs && context.Attempt == 1 && await Record.ExceptionAsync(() => context.Read("hang", null, HangAsync)) is not null)
                return work;
            Add(work, context, 1);
            if (work.Calls is { } plan)
            {
                await context.CallAsync("child", plan, cancellationToken);
                fleet.Begun.Enqueue(($"{work.Id} again", context.FencingToken));
            }
            if (work.Asks)
                context.AskPerson<bool>("go", "Go on?");
            return work.Fails ? throw new PermanentFailure("No.") : work with { Calls = null };
        }

        public Task CompensateAsync(Work work, Work output, AgentContext context, CancellationToken cancellationToken)
        {
            fleet.Begun.Enqueue(($"undo {work.Id}", context.FencingToken));
            Add(work, context, -1);
            return Task.CompletedTask;
        }

        private static async Task<int> HangAsync(CancellationToken cancellationToken)
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
            return 0;
        }

        private static void Add(Work work, AgentContext context, int amount)
        {
            if (work.Adds is null)
                return;
            var record = context.Record<Counter>(work.Adds);
            record.Set(new Counter((record.Value?.Count ?? 0) + amount, new string('x', work.Bytes)));
        }
    }
}
