using Coordination.Persistence;
using Coordination.Sagas.Claims;
using Coordination.Sagas.Consensus;
using Coordination.Sagas.Erasure;
using Coordination.Sagas.Locks;
using Coordination.Sagas.Registry;
using Coordination.Sagas.Runs;
using Coordination.Sagas.Schedules;
using Coordination.Sagas.Schema;
using MassTransit;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the services that host runs.</summary>
public static class RunsRegistration
{
    /// <summary>Adds the run saga and the registry of agent types to this process, and all tables to its schema.</summary>
    public static CoordinationBuilder AddRuns(this CoordinationBuilder builder, Action<RunsOptions>? configure = null)
    {
        var defaults = ProgramDefaults.Of(builder.Services);
        var settings = new RunsOptions
        {
            Loops = defaults.HoldLoops ? LoopPolicy.Hold : LoopPolicy.Warn,
            StrictSchemas = defaults.StrictSchemas,
        };
        configure?.Invoke(settings);
        return builder.HostRuns(settings);
    }

    internal static CoordinationBuilder HostRuns(this CoordinationBuilder builder, RunsOptions settings)
    {
        builder.Services.AddSingleton(settings);
        builder.Services.AddSingleton<IValidateOptions<RunsOptions>>(new RunsOptionsCheck(settings));
        builder.Services.AddOptions<RunsOptions>().ValidateOnStart();

        // Programs without a bus leave their submissions in the outbox, so a host polls it often. This is applied first, so that any other setting overrides it.
        builder.Services.Insert(
            0,
            ServiceDescriptor.Singleton<IConfigureOptions<OutboxOptions>>(
                new ConfigureNamedOptions<OutboxOptions>(string.Empty, outbox => outbox.SweepInterval = TimeSpan.FromMilliseconds(100))
            )
        );

        builder.Services.AddFullSchema();
        builder.Services.TryAddSingleton<RunMetrics>();
        builder.Services.TryAddSingleton<EndsHere>();
        builder.Services.TryAddSingleton<StopStore>();
        builder.Services.TryAddSingleton<KnownStops>();
        builder.Services.TryAddSingleton<IMovedDeadlines>(all => all.GetRequiredService<KnownStops>());
        builder.Services.TryAddSingleton<PausedWork>();
        builder.Services.TryAddSingleton<StopReach>();
        builder.Services.AddSingleton(services => new Attempts(
            services.GetRequiredService<IUnitOfWorkFactory>(),
            () => LocalAgentTypes(services, agent => agent.TakesClaims),
            services.GetRequiredService<TimeProvider>()
        ));
        builder.Services.AddSingleton<CommandWindow>();
        builder.Services.AddHostedService<CommandSweep>();
        builder.Services.AddSingleton(services =>
            ActivatorUtilities.CreateInstance<KnownContracts>(services, settings is { StrictSchemas: true, AdmitsChangedSchemas: false })
        );
        builder.Services.AddSingleton(services => new KnownSchemas(
            services.GetRequiredService<IUnitOfWorkFactory>(),
            services.GetServices<LocalContract>(),
            PoliciesOf(services),
            settings.StrictSchemas,
            services.GetRequiredService<TimeProvider>()
        ));
        builder.Services.AddSingleton<RecentRuns>();
        builder.Services.AddSingleton<CustomerBudgets>();
        builder.Services.AddSingleton(services => new RunDriver(
            settings.ToLimits(),
            new RunStore(services.GetRequiredService<IUnitOfWorkFactory>().Dialect, settings, () => LocalAgentTypes(services, _ => true))
            {
                Recent =
                    services.GetRequiredService<IUnitOfWorkFactory>() is PostgresStore ? services.GetRequiredService<RecentRuns>() : null,
                FreeScopes = services.GetRequiredService<IUnitOfWorkFactory>() is PostgresStore store ? new FreeScopes(store) : null,
                Customers = services.GetRequiredService<CustomerBudgets>(),
                Admission = new AdmissionGate(
                    services.GetRequiredService<IUnitOfWorkFactory>(),
                    services.GetRequiredService<TimeProvider>()
                )
                {
                    IsOfHost = true,
                },
            },
            new RunMail(
                services.GetRequiredService<EnvelopeFactory>(),
                settings.ToLimits(),
                services.GetRequiredService<Attempts>(),
                services.GetRequiredService<CommandWindow>()
            ),
            services.GetRequiredService<Attempts>(),
            services.GetRequiredService<CommandWindow>(),
            services.GetRequiredService<DatabaseClock>(),
            services.GetRequiredService<RunMetrics>(),
            services.GetRequiredService<EndsHere>(),
            services.GetRequiredService<StopReach>(),
            services.GetRequiredService<KnownTeams>(),
            services.GetRequiredService<KnownContracts>(),
            services.GetRequiredService<KnownSchemas>(),
            Random.Shared.NextDouble,
            services.GetRequiredService<ILogger<RunDriver>>()
        ));

        builder.Services.AddSingleton<OpenDoor>();
        builder.Services.AddHostedService(services => services.GetRequiredService<OpenDoor>());
        builder.Services.AddSingleton<SpendSettler>();
        builder.Services.AddHostedService(services => services.GetRequiredService<SpendSettler>());
        builder.Services.AddSingleton(services => ActivatorUtilities.CreateInstance<LockSweep>(services, settings.KeepEnded));
        builder.Services.AddHostedService(services => services.GetRequiredService<LockSweep>());
        builder.Services.AddSingleton<QueueSweep>();
        builder.Services.AddHostedService(services => services.GetRequiredService<QueueSweep>());
        builder.Services.AddSingleton(services => ActivatorUtilities.CreateInstance<WaitSweep>(services, settings.LookAfter));
        builder.Services.AddHostedService(services => services.GetRequiredService<WaitSweep>());
        builder.Services.AddScheduleStore().AddSingleton<ScheduleSweep>();
        builder.Services.AddHostedService(services => services.GetRequiredService<ScheduleSweep>());
        builder.Services.AddSingleton<ContentRetention>();
        builder.Services.AddHostedService(services => services.GetRequiredService<ContentRetention>());
        builder.Services.AddSingleton<RunRetention>();
        builder.Services.AddHostedService(services => services.GetRequiredService<RunRetention>());

        builder.AddToBus(bus => bus.AddSagaStateMachine<RunStateMachine, RunSaga>().CoordinationRepository<RunSaga, RunsDbContext>());
        builder.Services.AddSingleton(RunsDbContext.Table);
        builder.Services.AddSingleton<IEndpointContribution>(
            new DelegateEndpoint(
                Wire.RunsEndpoint,
                (context, endpoint) => endpoint.ConfigureSaga<RunSaga>(context),
                settings.Concurrency,
                settings.Concurrency * 4,
                IsGuarded: true
            )
            {
                Early = ["run.submit.v1", "step.completed.v1", "step.completed.v2", "step.compensated.v1"],
                // An application can add its own filters to the saga in both ways.
                Batches = services =>
                    builder.HasApplicationsBusSettings || services.GetService<ISagaDefinition<RunSaga>>() is not null
                        ? null
                        : ActivatorUtilities.CreateInstance<RunBatches>(services),
            }
        );
        builder.AddEndpoint(
            Wire.RegistryEndpoint,
            (context, endpoint) =>
            {
                var registry = new AgentRegistry(context.GetRequiredService<ILogger<AgentRegistry>>());
                endpoint.Consumer(() => registry);
            },
            concurrentMessageLimit: 1
        );
        return builder;
    }

    /// <summary>Returns the names of the ballot policies; null if ballots may be hosted by another process.</summary>
    private static List<string>? PoliciesOf(IServiceProvider services) =>
        services.GetService<ConsensusOptions>()?.Policies.Select(policy => policy.Name).ToList()
        ?? (services.GetRequiredService<IUnitOfWorkFactory>().Dialect.IsEmbedded ? [] : null);

    private static IEnumerable<string> LocalAgentTypes(IServiceProvider services, Func<IEndpointContribution, bool> which) =>
        services.GetServices<IEndpointContribution>().Where(which).Select(e => Wire.AgentTypeOf(e.Name)).OfType<string>();

    private sealed class RunsOptionsCheck(RunsOptions settings) : IValidateOptions<RunsOptions>
    {
        public ValidateOptionsResult Validate(string? name, RunsOptions options) =>
            settings.Faults() is { Count: > 0 } faults ? ValidateOptionsResult.Fail(faults) : ValidateOptionsResult.Success;
    }
}
