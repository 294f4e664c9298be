using System.Data.Common;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Claims;
using Coordination.Sagas.Locks;
using Coordination.Sagas.Registry;
using Coordination.Sagas.Runs;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Simulation;

/// <summary>The workload of runs: plans are submitted, the saga and the workers of every process carry them out, some are cancelled.</summary>
internal sealed class RunWork
{
    public const string AgentType = "worker";
    private static readonly RunMetrics SagaMetrics = new();
    private static readonly WorkerMetrics StepMetrics = new();
    private readonly World world;
    private readonly List<SubmitRun> submissions = [];
    private readonly RunAccounts accounts;

    public RunWork(World world)
    {
        this.world = world;
        accounts = new RunAccounts(world);
        Shared = new SharedResources(world);
        world.Broker.Declare(Wire.RunsEndpoint);
        world.Broker.Declare(Wire.AgentEndpoint(AgentType));
        for (var run = 0; run < world.Scenario.Runs; run++)
        {
            submissions.Add(Plans.Draw(world.Dice));
        }
    }

    public SharedResources Shared { get; }

    /// <summary>The product's parts that move runs in a process.</summary>
    public static void Register(Node node, IServiceCollection services)
    {
        var defaults = node.World.Scenario.Defaults;
        services.UseDefaults(defaults);
        var options = new RunsOptions
        {
            Loops = defaults.HoldLoops ? LoopPolicy.Hold : LoopPolicy.Warn,
            StrictSchemas = defaults.StrictSchemas,
            DefaultDeadline = TimeSpan.FromSeconds(60),
            QueueAllowance = TimeSpan.FromSeconds(10),
            StopGrace = TimeSpan.FromSeconds(5),
            // Some compensations always exceed their timeout, and their retries must end before the world counts as stuck.
            UndoFor = TimeSpan.FromSeconds(30),
        };
        options.AgentTypes.Add(AgentType);
        services.AddScoped(_ => new SimulatedAgent(node));
        services.AddSingleton(StepMetrics);
        services.AddSingleton(
            new WorkerOptions
            {
                LeaseTtl = node.World.Scenario.LeaseTtl,
                ClaimWait = TimeSpan.FromSeconds(3),
                CancelGrace = TimeSpan.FromSeconds(1),
            }
        );
        services.AddSingleton(
            new AgentRegistration(AgentType, new AgentOptions { Concurrency = node.World.Scenario.Concurrency }, typeof(SimulatedAgent))
        );
        services.AddSingleton<WorkerIdentity>();
        services.AddSingleton<WorkerStop>();
        services.AddSingleton(provider => new ClaimOwner(
            provider.GetRequiredService<WorkerIdentity>().Owner,
            provider.GetRequiredService<WorkerOptions>().LeaseTtl
        ));
        services.AddSingleton<ClaimStore>();
        services.AddSingleton<RunningAttempts>();
        services.AddSingleton<Suspects>();
        services.AddSingleton<StepExecutor>();
        services.AddSingleton<Answers>();
        services.AddSingleton<BodyStore>();
        services.AddSingleton<JournalStore>();
        services.AddSingleton(provider => BudgetStore.Of(provider.GetRequiredService<IUnitOfWorkFactory>()));
        services.AddSingleton<KnownBudgets>();
        services.AddSingleton(provider => BackendStore.Of(provider.GetRequiredService<IUnitOfWorkFactory>()));
        services.AddSingleton<BackendMetrics>();
        services.AddSingleton<BackendSync>();
        services.AddSingleton<PriceClient>();
        services.AddSingleton<JournalReader>();
        services.AddSingleton<EffectStore>();
        services.AddSingleton<IRetryBudgets, RetryBudgets>();
        services.AddSingleton<CallTimes>();
        services.AddSingleton<AnsweringModels>();
        services.AddSingleton<DecisionStore>();
        services.AddSingleton(new ProgramBuild(stated: null, own: null));
        services.AddSingleton<EffectSessions>();
        services.AddSingleton<FeedWriter>();
        services.AddSingleton<AttemptRunner>();
        services.AddSingleton<StepIntake>();
        services.AddSingleton<EmbeddedStart>();
        services.AddSingleton<LeaseRenewer>();
        services.AddSingleton<Func<double>>(node.World.Dice.Fraction);
        services.AddSingleton<PausedSteps>();
        services.AddSingleton<ClaimRecovery>();
        services.AddSingleton<LeftEffects>();
        services.AddSingleton<CancelWatch>();
        services.AddSingleton(provider => new Attempts(
            provider.GetRequiredService<IUnitOfWorkFactory>(),
            () => [AgentType],
            provider.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton<CommandWindow>();
        services.AddSingleton<EndsHere>();
        services.AddSingleton(provider => new RunClient(
            provider.GetRequiredService<IUnitOfWorkFactory>(),
            provider.GetRequiredService<EnvelopeFactory>(),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<EndsHere>()
        ));
        services.AddSingleton<CustomerBudgets>();
        services.AddSingleton<SpendSettler>();
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<LockSweep>(provider, options.KeepEnded));
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<WaitSweep>(provider, options.LookAfter));
        services.AddSingleton<StopStore>();
        services.AddSingleton<KnownStops>();
        services.AddSingleton<PausedWork>();
        services.AddSingleton<StopReach>();
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<KnownContracts>(provider, options.StrictSchemas));
        services.AddSingleton(provider => new KnownSchemas(
            provider.GetRequiredService<IUnitOfWorkFactory>(),
            [],
            policies: null,
            options.StrictSchemas,
            provider.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton(new LifeCycleCheck(node.World.Checks));
        services.AddSingleton(provider => new RunDriver(
            options.ToLimits(),
            new RunStore(provider.GetRequiredService<IUnitOfWorkFactory>().Dialect, options, () => []),
            new RunMail(
                provider.GetRequiredService<EnvelopeFactory>(),
                options.ToLimits(),
                provider.GetRequiredService<Attempts>(),
                provider.GetRequiredService<CommandWindow>()
            ),
            provider.GetRequiredService<Attempts>(),
            provider.GetRequiredService<CommandWindow>(),
            provider.GetRequiredService<DatabaseClock>(),
            SagaMetrics,
            provider.GetRequiredService<EndsHere>(),
            provider.GetRequiredService<StopReach>(),
            provider.GetRequiredService<KnownTeams>(),
            provider.GetRequiredService<KnownContracts>(),
            provider.GetRequiredService<KnownSchemas>(),
            node.World.Dice.Fraction,
            provider.GetRequiredService<LifeCycleCheck>()
        ));
    }

    /// <summary>The part of a process in it; nothing when the scenario has no runs.</summary>
    public static void Start(Node node, List<IHostedService> loops)
    {
        var runs = node.World.Runs;
        if (runs.submissions.Count == 0)
        {
            return;
        }

        loops.Add(node.Get<LeaseRenewer>());
        loops.Add(node.Get<ClaimRecovery>());
        loops.Add(node.Get<CancelWatch>());
        loops.Add(node.Get<WaitSweep>());
        if (runs.submissions.Exists(submission => submission.Plan.Budget is not null))
        {
            loops.Add(node.Get<SpendSettler>());
        }

        if (runs.submissions.Exists(submission => submission.Plan.Steps.Any(step => step.Locks is not null)))
        {
            loops.Add(node.Get<LockSweep>());
        }

        foreach (var (endpoint, handle) in new RunPipeline(node).Endpoints)
        {
            node.Link.Add(new Receiver(node, endpoint, node.World.Scenario.Concurrency, handle));
        }

        for (var run = 0; run < runs.submissions.Count; run++)
        {
            if (run % node.World.Scenario.Nodes == node.Number - 1)
            {
                _ = runs.SubmitAsync(node, run);
            }
        }
    }

    /// <summary>An attempt is at work until the result is disposed.</summary>
    public IDisposable Begin(Node node, Guid run, string step, int attempt, string tool) => accounts.Begin(node, run, step, attempt, tool);

    /// <summary>Something was done outside; a target that knows the key does it once.</summary>
    public void Effect(Guid run, string step, string tool, string key) => accounts.Effect(run, step, tool, key);

    public string? Unrest()
    {
        var ended = world.Ground.Count("SELECT count(*) FROM run WHERE ended_at IS NOT NULL AND parent_run_id IS NULL");
        return world.Ground.Count("SELECT count(*) FROM run WHERE ended_at IS NULL AND parent_run_id IS NOT NULL") is > 0 and var called
                ? $"{called} called runs have not ended{Parked()}"
            : ended < submissions.Count ? $"{ended} of {submissions.Count} runs ended{Parked()}"
            : world.Ground.Count("SELECT count(*) FROM step_claim WHERE state = 'open'") is > 0 and var open ? $"{open} claims open"
            : Shared.Unrest();
    }

    public void Audit()
    {
        accounts.Audit();
        Shared.Audit(submissions);
    }

    private string Parked() =>
        string.Concat(world.Ground.Read("SELECT message_type || ' ' || detail FROM dead_letter", row => $"; parked {row.GetString(0)}"));

    private async Task SubmitAsync(Node node, int index)
    {
        await Task.Delay(node.World.Dice.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5)), node.Time);
        var submission = submissions[index];
        var envelopes = node.Get<EnvelopeFactory>();
        await SendAsync(
            node,
            $"submit/{index}",
            () => ContractOutgoing.To(Wire.RunsEndpoint, submission, Root(envelopes, submission.RunId))
        );
        if (submission.RunId.ToByteArray()[0] % 4 == 0)
        {
            await Task.Delay(node.World.Dice.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(12)), node.Time);
            // Its submission must have arrived: whoever asks for a run that is not there is refused.
            while (node.World.Ground.Count("SELECT count(*) FROM run WHERE parent_run_id IS NULL") < submissions.Count)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), node.Time);
            }

            var cancel = new CancelRun { RunId = submission.RunId, RequestedBy = "simulation" };
            await SendAsync(
                node,
                $"cancel/{index}",
                () => ContractOutgoing.To(Wire.RunsEndpoint, cancel, Root(envelopes, submission.RunId))
            );
        }
    }

    private static Envelope Root(EnvelopeFactory envelopes, Guid runId) => envelopes.Root(runId) with { RunId = runId };

    private static async Task SendAsync(Node node, string request, Func<OutgoingMessage> message)
    {
        while (true)
        {
            try
            {
                await using var work = node.Units.Create(new InboxKey(LedgerWork.Derived("client"), LedgerWork.Derived(request)));
                if (await work.BeginAsync())
                {
                    work.Send(message());
                }

                await work.CommitAsync();
                return;
            }
            catch (DbException)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(300), node.Time);
            }
        }
    }
}
