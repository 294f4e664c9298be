using System.ComponentModel;
using System.Runtime.CompilerServices;
using Coordination.Contracts;
using Coordination.Persistence;
using Coordination.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds agents and the run client to a program.</summary>
public static class WorkerServiceCollectionExtensions
{
#pragma warning disable RS0026 // The overloads differ in their second parameter, which is required.
    /// <summary>
    /// Registers an agent by its contract, so that this process executes the steps of that contract. By default, the agent gets strict replay and
    /// 64 slots, or 256 under the defaults 0.7.
    /// Several versions of one agent type may be registered. May be called before or after <c>AddCoordination</c>.
    /// </summary>
    /// <typeparam name="TAgent">Implements <see cref="IAgent{TInput,TOutput}"/> or <see cref="ICompensatingAgent{TInput,TOutput}"/> with the contract's types.</typeparam>
    /// <param name="services">The program's services.</param>
    /// <param name="contract">The contract that the class serves.</param>
    /// <param name="configure">Changes the defaults.</param>
    /// <exception cref="ArgumentException">The class does not fit the contract, an option is not valid, or the contract was added before.</exception>
    [OverloadResolutionPriority(-1)]
    public static IServiceCollection AddAgent<TAgent>(
        this IServiceCollection services,
        AgentContract contract,
        Action<AgentOptions>? configure = null
    )
        where TAgent : class
    {
        ArgumentNullException.ThrowIfNull(contract);
        var options = new AgentOptions { IsTyped = true, Contract = contract.Name };
        configure?.Invoke(options);
        if (options.Contract != contract.Name)
        {
            throw new ArgumentException(
                $"{typeof(TAgent).Name} is registered by the contract {contract.Name}, so its options cannot name another one.",
                nameof(configure)
            );
        }

        return services.Add<TAgent>(
            new AgentRegistration(contract.AgentType, options, typeof(TAgent), AgentAdapter.For(typeof(TAgent), contract))
        );
    }

    /// <summary>
    /// Registers an agent by name, so that this process executes the steps of its agent type. <typeparamref name="TAgent"/> implements <see cref="IAgent{TInput,TOutput}"/>, or
    /// <see cref="ICompensatingAgent{TInput,TOutput}"/> if it can compensate. May be called before or after <c>AddCoordination</c>.
    /// </summary>
    /// <param name="services">The program's services.</param>
    /// <param name="agentType">1 to 64 of <c>a-z 0-9 -</c>; names the queue <c>agent-&lt;type&gt;</c>.</param>
    /// <param name="configure">Changes the defaults. A second class may serve the same agent type under another <see cref="AgentOptions.Contract"/>.</param>
    /// <exception cref="ArgumentException">The name, the class or an option is not valid, or the type was added before with this contract.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static IServiceCollection AddAgent<TAgent>(
        this IServiceCollection services,
        string agentType,
        Action<AgentOptions>? configure = null
    )
        where TAgent : class
    {
        var options = new AgentOptions();
        configure?.Invoke(options);
        return services.Add<TAgent>(new AgentRegistration(agentType, options, typeof(TAgent)));
    }
#pragma warning restore RS0026

    /// <summary>
    /// Lets this process vote in ballots whose electorate names <paramref name="voter"/>, with a class that does nothing else. An agent that implements
    /// <see cref="IVoter"/> is added with <c>AddAgent</c> and votes under its agent type. May be called before or after <c>AddCoordination</c>.
    /// </summary>
    /// <param name="services">The program's services.</param>
    /// <param name="voter">1 to 64 of <c>a-z 0-9 -</c>, different from every agent type; names the queue <c>agent-&lt;voter&gt;</c>.</param>
    /// <param name="configure">Changes the defaults.</param>
    /// <exception cref="ArgumentException">The name, the class or an option is not valid, or the name was added before.</exception>
    public static IServiceCollection AddVoter<TVoter>(
        this IServiceCollection services,
        string voter,
        Action<AgentOptions>? configure = null
    )
        where TVoter : class, IVoter
    {
        if (typeof(TVoter).IsAbstract || AgentAdapter.IsAgent(typeof(TVoter)))
        {
            throw new ArgumentException(
                typeof(TVoter).IsAbstract
                    ? $"{typeof(TVoter).FullName} must be a concrete class."
                    : $"{typeof(TVoter).FullName} is also an agent. Add it with AddAgent; it then votes under its agent type.",
                nameof(voter)
            );
        }

        var options = new AgentOptions();
        configure?.Invoke(options);
        return services.Add<TVoter>(new AgentRegistration(voter, options, typeof(TVoter), new NoAgent()));
    }

    /// <summary>Sets a model's price for all agents of this process. It takes precedence over the installation's price list; a price passed with a call over both.</summary>
    /// <param name="services">The program's services.</param>
    /// <param name="model">The name under which agents request the model, or under which it answers. Case is ignored.</param>
    /// <param name="price">For example <c>ModelPrice.FromUsd(input: 3, output: 15)</c>.</param>
    /// <exception cref="ArgumentException">The name or the price is not valid.</exception>
    public static IServiceCollection AddModelPrice(this IServiceCollection services, string model, ModelPrice price) =>
        services.AddSingleton(new PriceInCode(BudgetArguments.PricedModel(model, price), price));

    /// <summary>
    /// Declares a backend: a provider account or a service, with limits and a circuit breaker that all workers of this team share. It covers the models marked with
    /// <c>AtBackend(name)</c> and the tools whose <see cref="EffectTool.Backend"/> is <paramref name="name"/>.
    /// </summary>
    /// <param name="services">The program's services.</param>
    /// <param name="name">1 to 100 printable characters.</param>
    /// <param name="configure">Sets limits. Without any, the concurrency is learned from the backend's refusals.</param>
    /// <exception cref="ArgumentException">The name or a limit is not valid, or the name was declared before.</exception>
    public static IServiceCollection AddBackend(this IServiceCollection services, string name, Action<BackendOptions>? configure = null)
    {
        var options = new BackendOptions();
        configure?.Invoke(options);
        var settings = new BackendSettings
        {
            Concurrency = options.MaxConcurrency,
            CallsPerMinute = options.CallsPerMinute,
            TokensPerMinute = options.TokensPerMinute,
            SlowAfter = options.SlowAfter,
        };
        return settings.Problem(name) is { } problem ? throw new ArgumentException(problem, nameof(name))
            : services.Any(service =>
                service.ServiceType == typeof(BackendInCode) && ((BackendInCode)service.ImplementationInstance!).Name == name
            )
                ? throw new ArgumentException($"Backend '{name}' is already declared.", nameof(name))
            : services.AddSingleton(new BackendInCode(name, settings));
    }

    /// <summary>Configures the leases, polling, shutdown and retention of this worker process.</summary>
    public static IServiceCollection ConfigureWorkers(this IServiceCollection services, Action<WorkerOptions> configure) =>
        services.Configure(configure);

    /// <summary>Adds <see cref="RunClient"/>, <see cref="EffectClient"/> and <see cref="BallotClient"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static IServiceCollection AddRunClient(this IServiceCollection services) => services.AddClients();

    /// <summary>Adds the workers' tables to the program's schema, which <c>AddAgent</c> and <c>AddRuns</c> do too.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static IServiceCollection AddWorkersSchema(this IServiceCollection services) =>
        services.AddSchemaModule<PostgresWorkersDbContext, SqliteWorkersDbContext>(WorkersDbContext.Module);

    internal static IServiceCollection Add<T>(this IServiceCollection services, AgentRegistration agent)
        where T : class
    {
        var setup = WorkerSetup.Of(services);
        if (!setup.Admit(agent))
        {
            return services;
        }

        var other = services
            .Select(service => service.ImplementationInstance)
            .OfType<AgentRegistration>()
            .FirstOrDefault(known => known.Type == agent.Type);
        other?.Add(agent);
        if (services.All(service => service.ServiceType != typeof(AttemptRunner)))
        {
            services.AddSharedServices();
            setup.Register(services.AddWorkers);
        }

        setup.Register(() => services.AddAgentServices<T>(agent, isFirstVersion: other is null));
        return services;
    }

    private static void AddAgentServices<T>(this IServiceCollection services, AgentRegistration agent, bool isFirstVersion)
        where T : class
    {
        services.TryAddScoped<T>();
        agent.UsesConstructor = () =>
            services.LastOrDefault(service => service.ServiceType == typeof(T) && !service.IsKeyedService)?.ImplementationType == typeof(T);
        services.AddSingleton(agent);
        services.AddSingleton(new LocalContract(agent.Type, agent.Contract, () => agent.Adapter.Schemas));
        if (isFirstVersion)
        {
            services.AddSingleton<IEndpointContribution>(provider => ActivatorUtilities.CreateInstance<AgentEndpoint>(provider, agent));
        }
    }

    /// <summary>Adds what the rest of the program may also use, and what therefore stays if its agents are omitted.</summary>
    private static void AddSharedServices(this IServiceCollection services)
    {
        services.AddWorkersSchema();
        services.AddRunClient();
        services
            .AddOptions<WorkerOptions>()
            .Validate(options =>
                options.Problems().FirstOrDefault() is not { } problem
                    ? true
                    : throw new OptionsValidationException("", typeof(WorkerOptions), [problem])
            )
            .ValidateOnStart();
        services.AddHealthChecks();
    }

    /// <summary>An application that has registered its own <see cref="ILogger{TCategoryName}"/> keeps it.</summary>
    private static void AddReplayLoggers(this IServiceCollection services)
    {
        var last = services.AddLogging().Last(service => service.ServiceType == typeof(ILogger<>) && !service.IsKeyedService);
        if (last.ImplementationType == typeof(Logger<>))
        {
            services[services.IndexOf(last)] = ServiceDescriptor.Singleton(typeof(ILogger<>), typeof(ReplayLogger<>));
        }
    }

    private static void AddWorkers(this IServiceCollection services)
    {
        services.AddReplayLoggers();
        services.AddSingleton<IPostConfigureOptions<WorkerOptions>>(provider => new PostConfigureOptions<WorkerOptions>(
            name: null,
            options =>
                options.Deployment = DeployedAgent.Read(
                    provider.GetService<IConfiguration>(),
                    [
                        .. provider
                            .GetServices<AgentRegistration>()
                            .SelectMany(agent => agent.Versions)
                            .Distinct()
                            .Select(agent => agent.Version),
                    ]
                )
        ));
        services.AddSingleton(provider => provider.GetRequiredService<IOptions<WorkerOptions>>().Value);
        services.AddSingleton<WorkerIdentity>();
        services.TryAddSingleton(provider =>
            ProgramBuild.OfThisProcess(AssemblyDigest.AddTo(provider.GetRequiredService<EnvelopeFactory>().Self.Build))
        );
        services.AddSingleton<WorkerMetrics>();
        services.AddSingleton<WorkerStop>();
        services.AddSingleton<Suspects>();
        services.AddSingleton(provider => new ClaimOwner(
            provider.GetRequiredService<WorkerIdentity>().Owner,
            provider.GetRequiredService<WorkerOptions>().LeaseTtl
        ));
        services.AddSingleton<ClaimStore>();
        services.AddSingleton<RunningAttempts>();
        services.AddSingleton<StepExecutor>();
        services.AddSingleton<CompensatingAgents>();
        services.AddSingleton<Answers>();
        services.AddSingleton<JournalStore>();
        services.AddSingleton<JournalReader>();
        services.AddSingleton<EffectStore>();
        services.AddSingleton<DecisionStore>();
        services.AddSingleton<IRetryBudgets, RetryBudgets>();
        services.AddSingleton<CallTimes>();
        services.AddSingleton<AnsweringModels>();
        services.AddSingleton(provider => BudgetStore.Of(provider.GetRequiredService<IUnitOfWorkFactory>()));
        services.AddSingleton<KnownBudgets>();
        services.AddSingleton(provider => BackendStore.Of(provider.GetRequiredService<IUnitOfWorkFactory>()));
        services.AddSingleton<BackendMetrics>();
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<BackendSync>(provider, (Func<double>)Random.Shared.NextDouble));
        services.AddSingleton(provider =>
            ActivatorUtilities.CreateInstance<EffectSessions>(provider, (Func<double>)Random.Shared.NextDouble)
        );
        services.AddSingleton<FeedWriter>();
        services.AddSingleton<AttemptRunner>();
        services.AddSingleton<StepIntake>();
        services.AddSingleton<EmbeddedStart>();
        services.AddSingleton<LeaseRenewer>();
        services.AddSingleton<LeftEffects>();
        services.AddSingleton<CancelWatch>();
        services.AddSingleton(provider =>
            ActivatorUtilities.CreateInstance<ClaimRecovery>(provider, (Func<double>)Random.Shared.NextDouble)
        );
        services.AddSingleton(provider =>
            ActivatorUtilities.CreateInstance<EffectRetention>(provider, (Func<double>)Random.Shared.NextDouble)
        );
        services.AddSingleton<PausedSteps>();
        services.AddSingleton<Announcer>();
        services.AddHostedService(provider => provider.GetRequiredService<LeaseRenewer>());
        services.AddHostedService(provider => provider.GetRequiredService<CancelWatch>());
        services.AddHostedService(provider => provider.GetRequiredService<ClaimRecovery>());
        services.AddHostedService(provider => provider.GetRequiredService<EffectRetention>());
        services.AddHostedService(provider => provider.GetRequiredService<Announcer>());
        services.AddSingleton<WorkerShutdown>();
        services.AddHostedService(provider => provider.GetRequiredService<WorkerShutdown>());
        services.AddHostedService<OuterLimits>();
        services.AddHostedService<SetupCheck>();
        services.AddOwnHealthCheck<WorkerHealth>("agents");
    }
}
