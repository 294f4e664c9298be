using Coordination.Testing;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Host.Tests.Turns;

/// <summary>
/// A provider that serves four calls at a time, one customer's backlog at it, and three single runs of quiet customers. The provider's log is the oracle. Its
/// latencies are random, because equal ones empty the queue for permits in waves, which lets any call through.
/// </summary>
internal sealed class SaturatedBackend : IAsyncDisposable
{
    private const int Permits = 4;
    private const int Slots = 16;
    private const int QuietRuns = 3;

    /// <summary>A quiet run's call must be among so many calls after its submission.</summary>
    private const int Among = 60;

    private static readonly int Backlog = TestSize.Of(ordinary: 150, full: 5_000);
    private static readonly int EndedBefore = TestSize.Of(ordinary: 24, full: 500);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(TestSize.Of(ordinary: 120, full: 1_200));

    private readonly TaskCompletionSource accepted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ScriptedProvider provider;
    private readonly IChatClient model;
    private int ended;

    /// <param name="name">The name of the backend, and of the backlog's agent type.</param>
    public SaturatedBackend(string name)
    {
        Name = name;
        provider = ScriptedProvider.Start(AnswerAsync);
        model = provider.Client(WireFormat.OpenAIChat).AtBackend(name);
    }

    public string Name { get; }

    public string[] AgentTypes => [Name, $"{Name}-other"];

    private Action<BackendOptions> Limit { get; init; } = backend => backend.MaxConcurrency = Permits;

    private SubmitOptions Busy { get; init; } = new() { FairnessKey = "busy" };

    private Func<int, SubmitOptions> Quiet { get; init; } = number => new() { FairnessKey = $"quiet-{number}" };

    private bool LocksEachOrder { get; init; }

    private bool HasTwoAgentTypes { get; init; }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>The cases that one tenant can have, and therefore a team.</summary>
    public static SaturatedBackend[] WithinOneTenant() =>
        [
            new("keys"),
            new("priority")
            {
                Busy = new() { FairnessKey = "busy", Priority = RunPriority.High },
            },
            new("locks") { LocksEachOrder = true },
            new("types") { HasTwoAgentTypes = true },
            new("rate") { Limit = backend => backend.CallsPerMinute = 60 * Permits },
        ];

    public static SaturatedBackend BetweenTenants() =>
        new("tenants")
        {
            Busy = new() { Tenant = "busy" },
            Quiet = number => new() { Tenant = $"quiet-{number}" },
        };

    public void AddTo(IServiceCollection services)
    {
        services.AddBackend(Name, Limit).AddSingleton(this).ConfigureWorkers(workers => workers.ShutdownGrace = TimeSpan.Zero);
        foreach (var type in AgentTypes)
            services.AddAgent<Asker>(type, agent => agent.Concurrency = Slots);
    }

    /// <summary>Runs all cases at once, because each spends its time waiting for its provider.</summary>
    public static async Task ShouldServeQuietCustomersAsync(SaturatedBackend[] cases, RunClient runs)
    {
        var places = await Task.WhenAll(cases.Select(async one => (one.Name, Place: await one.PlaceOfLastQuietCallAsync(runs))));
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join(", ", places));
        places
            .Where(one => one.Place is not <= Among)
            .Select(one => one.Name)
            .ShouldBeEmpty($"The places were {string.Join(", ", places)}.");
    }

    public ValueTask DisposeAsync() => provider.DisposeAsync();

    /// <summary>Counts from the quiet runs' submission. Null means that one of their calls has not come.</summary>
    private async Task<int?> PlaceOfLastQuietCallAsync(RunClient runs)
    {
        var last = Guid.Empty;
        for (var order = 0; order < Backlog; order++)
        {
            var plan = PlanOf(Name, "busy");
            last = await runs.SubmitAsync(LocksEachOrder ? plan.Locks($"order/{order}") : plan, Busy, Cancel);
        }

        await Eventually.Until(async () => await runs.GetAsync(last, Cancel) is not null, MaxWait, "the backlog to be accepted", Cancel);
        accepted.SetResult();
        await Eventually.Until(() => Volatile.Read(ref ended) >= EndedBefore, MaxWait, "the first calls to end", Cancel);

        var before = provider.Requests.Count;
        (Backlog - before).ShouldBeGreaterThan(Among, $"The backlog of '{Name}' must outlast the measurement.");
        for (var number = 0; number < QuietRuns; number++)
            await runs.SubmitAsync(PlanOf(AgentTypes[HasTwoAgentTypes ? 1 : 0], "quiet"), Quiet(number), Cancel);

        await Eventually.Until(() => Place() is not null || provider.Requests.Count > before + Among, MaxWait, "further calls", Cancel);
        return Place();

        int? Place() =>
            provider
                .Requests.Skip(before)
                .Index()
                .Where(call => call.Item.UserTexts is ["quiet"])
                .Select(call => (int?)call.Index + 1)
                .ElementAtOrDefault(QuietRuns - 1);
    }

    private PlanBuilder PlanOf(string agentType, string text) => Plan.Named("ask").Step("ask", agentType, new Prompt(Name, text));

    private async Task<Reply> AnswerAsync(ModelRequest request, CancellationToken cancellationToken)
    {
        await accepted.Task.WaitAsync(cancellationToken);
        await Task.Delay(Random.Shared.Next(200, 1_800), cancellationToken);
        Interlocked.Increment(ref ended);
        return Reply.Text("answer");
    }

    internal sealed record Prompt(string Backend, string Text);

    private sealed class Asker(IEnumerable<SaturatedBackend> backends) : IAgent<Prompt, Prompt>
    {
        public async Task<Prompt> ExecuteAsync(Prompt input, AgentContext context, CancellationToken cancellationToken)
        {
            await context.Ask(backends.Single(one => one.Name == input.Backend).model, [new(ChatRole.User, input.Text)]);
            return input;
        }
    }
}
