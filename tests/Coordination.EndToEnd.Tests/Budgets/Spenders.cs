using System.Collections.Concurrent;
using System.Net;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.EndToEnd.Tests.Budgets;

/// <summary>What a step does: some model calls, and then perhaps a submission.</summary>
public sealed record Job(int Calls = 1, string Model = "paid", string Then = "", int Types = 2, int Left = 0);

/// <summary>A host and agents in one process. The model <c>paid</c> costs $1 a call, and so does its estimate.</summary>
internal sealed class Spenders : IAsyncDisposable
{
    public static readonly TimeSpan Soon = TimeSpan.FromSeconds(45);
    private static readonly ChatOptions Short = new() { MaxOutputTokens = 100 };
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("budgets-");
    private readonly ConcurrentDictionary<Guid, TaskCompletionSource> started = new();
    private IHost host = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The models that were called.</summary>
    public ConcurrentQueue<string> Calls { get; } = new();

    /// <summary>Completes when a step of the run has begun.</summary>
    public TaskCompletionSource Started(Guid run) => started.GetOrAdd(run, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

    public RunClient Runs => Get<RunClient>();
    public BudgetClient Budgets => Get<BudgetClient>();

    public T Get<T>()
        where T : notnull => host.Services.GetRequiredService<T>();

    public static async Task<Spenders> StartAsync(bool onServers, LoopPolicy loops = LoopPolicy.Hold)
    {
        var fleet = new Spenders();
        var broker = onServers ? await (await TestServers.Rabbit(Token)).NewVirtualHostAsync(Token) : null;
        var database = onServers ? await (await TestServers.Postgres(Token)).NewInstallationAsync(Token) : null;
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddCoordination(backbone =>
            (
                onServers
                    ? backbone.UseRabbitMq(broker!.ToString()).UsePostgres(database!)
                    : backbone.UseInMemory().UseSqlite(Path.Combine(fleet.folder.FullName, "test.db"))
            ).AddRuns(runs => runs.Loops = loops)
        );
        builder
            .Services.AddSingleton(fleet.Calls)
            .AddSingleton<Func<Guid, TaskCompletionSource>>(fleet.Started)
            .AddModelPrice("paid", ModelPrice.FromUsd(input: 0, output: 10_000));
        for (var i = 0; i < 5; i++)
            builder.Services.AddAgent<Spender>($"a{i}");
        fleet.host = builder.Build();
        await fleet.Get<IServiceProvider>().MigrateFromTemplateAsync(Token);
        await fleet.host.StartAsync(Token);
        return fleet;
    }

    public static PlanBuilder PlanOf(Job job, string agent = "a0") => Plan.Named("spend").Step("one", agent, job);

    public Task<Guid> SubmitAsync(RunPlan plan) => Runs.SubmitAsync(plan, new() { Requester = "ana" }, Token);

    public async Task<RunInfo> RunAsync(RunPlan plan) => await Runs.WaitAsync(await SubmitAsync(plan), Soon, Token);

    /// <summary>Waits for the first alert of a kind, and returns the messages of all.</summary>
    public async Task<IReadOnlyList<string>> AlertsAsync(string kind)
    {
        await UntilAsync($"SELECT count(*) > 0 FROM spend_alert WHERE kind = '{kind}'");
        return await QueryAsync($"SELECT message FROM spend_alert WHERE kind = '{kind}'", row => row.GetString(0));
    }

    public Task SettledAsync() => UntilAsync("SELECT count(*) = 0 FROM spend WHERE NOT settled");

    public Task UntilAsync(string query) =>
        Eventually.Until(async () => (await QueryAsync(query, row => row.GetBoolean(0)))[0], Soon, query, Token);

    public async Task<long> NumberAsync(string query) => (await QueryAsync(query, row => row.GetInt64(0)))[0];

    public Task<IReadOnlyList<T>> QueryAsync<T>(string query, Func<System.Data.Common.DbDataReader, T> read)
    {
        var units = Get<IUnitOfWorkFactory>();
        return units.QueryAsync(
            new Statement(query.Replace("FROM ", "FROM " + units.Dialect.Table(""), StringComparison.Ordinal)),
            read,
            Token
        );
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync(CancellationToken.None);
        host.Dispose();
        folder.Delete(recursive: true);
    }

    private sealed class Spender(ConcurrentQueue<string> calls, RunClient runs, Func<Guid, TaskCompletionSource> started)
        : ICompensatingAgent<Job, BudgetLeft?>
    {
        private static readonly EffectTool Coder = new("coder", EffectClass.Idempotent) { MostCostUsd = 2 };

        public async Task<BudgetLeft?> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken)
        {
            started(context.RunId).TrySetResult();
            for (var call = 0; call < job.Calls; call++)
            {
                try
                {
                    await context.Ask(new Model(job.Model, calls), [new(ChatRole.User, $"Question {call}")], Short);
                }
                catch (Exception error) when (error is not EffectFailure)
                {
                    // A hold outranks whatever the agent catches.
                }
            }

            var next = $"a{(context.AgentType[1] - '0' + 1) % job.Types}";
            switch (job.Then)
            {
                case "child" or "detached" when job.Left != 1:
                    await SubmitAsync(job with { Left = job.Left - 1 }, next, job.Then == "detached");
                    break;
                case "acts" when job.Left != 1:
                    await context.Effect("mail", EffectClass.Idempotent, job, (_, _) => Task.CompletedTask);
                    await SubmitAsync(job with { Left = job.Left - 1 }, next, detached: true);
                    break;
                case "batch":
                    for (var item = 0; item < job.Left; item++)
                        await runs.SubmitAsync(PlanOf(new Job(), next), cancellationToken: cancellationToken);
                    break;
                case "await":
                    await context.CallAsync("child", PlanOf(new Job(2), next), cancellationToken);
                    await SubmitAsync(new Job(4), next, detached: true);
                    break;
                case "after-child":
                    await context.CallAsync("child", PlanOf(new Job(1, "wordy"), next), cancellationToken);
                    await context.Ask(new Model(job.Model, calls), [new(ChatRole.User, "Sum it up.")], Short);
                    break;
                case "tool":
                    await context.Effect(
                        Coder,
                        job,
                        (_, _) => Task.Run(() => context.Spent(usd: 0.42m, tokens: 31_000), cancellationToken)
                    );
                    return await context.BudgetLeftAsync();
                case "fail":
                    throw new PermanentFailure("No.");
            }

            return null;

            Task SubmitAsync(Job further, string agent, bool detached) =>
                context.Effect(
                    "submit",
                    EffectClass.Idempotent,
                    further,
                    (_, token) => runs.SubmitAsync(PlanOf(further, agent), new() { Detached = detached }, token)
                );
        }

        public Task CompensateAsync(Job job, BudgetLeft? output, AgentContext context, CancellationToken cancellationToken) =>
            context.Ask(new Model(job.Model, calls), [new(ChatRole.User, "Apologize.")], Short);
    }

    private sealed class Model(string name, ConcurrentQueue<string> calls) : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            calls.Enqueue(name);
            return name == "refusing"
                ? throw new HttpRequestException("Bad request.", null, HttpStatusCode.BadRequest)
                : Task.FromResult(
                    new ChatResponse(new ChatMessage(ChatRole.Assistant, "Could you clarify?"))
                    {
                        ModelId = $"{name}-2026",
                        Usage = name == "silent" ? null : new() { InputTokenCount = name == "wordy" ? 50_000 : 10, OutputTokenCount = 100 },
                    }
                );
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) =>
            serviceType == typeof(ChatClientMetadata) ? new ChatClientMetadata("test", null, name) : null;

        public void Dispose() { }
    }
}
