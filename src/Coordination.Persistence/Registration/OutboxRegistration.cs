using Coordination.Persistence;
using MassTransit.DependencyInjection;
using MassTransit.Middleware;
using MassTransit.Scheduling;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace MassTransit;

/// <summary>Registration methods in MassTransit's style. <c>AddCoordination</c> uses them too.</summary>
public static class CoordinationOutboxRegistration
{
    /// <summary>
    /// Registers the unit of work, inbox, outbox with its relay, and timers for this bus. A store (<c>AddPostgresStore</c> or
    /// <c>AddSqliteStore</c>) must be registered too, and endpoints call <c>UseCoordinationOutbox</c>.
    /// </summary>
    public static void AddCoordinationOutbox(
        this IBusRegistrationConfigurator bus,
        Action<CoordinationOutboxConfigurator>? configure = null
    )
    {
        Failpoint.RefuseInProduction();
        IServiceCollection services = bus;
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton(typeof(OwnBus), OwnBus.TypeFor(bus));
        services.TryAddSingleton<PersistenceMetrics>();
        services.TryAddScoped<IOutboxContextFactory<CoordinationOutbox>, UnitOfWorkFilter>();
        services.TryAddSingleton(new GuardOptions());
        services.TryAddSingleton<SenderCheck>();
        services.TryAddSingleton<Parking>();
        services.TryAddSingleton<ParkFaulted>();
        services.TryAddSingleton<LocalEndpoints>();
        services.TryAddSingleton<TransportSender>();
        services.TryAddSingleton<IOutboxSender>(provider => provider.GetRequiredService<TransportSender>());
        services.TryAddSingleton<OutboxDelivery>();
        services.TryAddSingleton<LocalHandOver>();
        services.TryAddSingleton<IEarlyHandOver, EarlyHandOver>();
        services.TryAddSingleton<OutboxRelay>();
        services.TryAddSingleton<RabbitReceiving>();
        services.Replace(ServiceDescriptor.Singleton<IOutboxRelay>(provider => new LazyRelay(provider)));
        // Services stop in reverse order: receiving stops first, then the relay drains, and finally the sender closes.
        services.AddHostedService(provider => provider.GetRequiredService<TransportSender>());
        services.AddHostedService(provider => provider.GetRequiredService<OutboxRelay>());
        services.AddHostedService(provider => provider.GetRequiredService<RabbitReceiving>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<OutboxOptions>, OutboxOptionsValidation>());
        services.AddOptions<OutboxOptions>().ValidateOnStart();
        if (!Isolation.IsIn(services))
        {
            services.TryAddScoped<IMessageScheduler>(provider => new MessageScheduler(
                new OutboxScheduleProvider(
                    provider.GetRequiredService<ISendEndpointProvider>(),
                    work: null,
                    provider.GetRequiredService<ITimers>()
                ),
                provider.GetRequiredService<IBus>().Topology
            ));
        }

        if (Failpoint.IsOn)
        {
            bus.AddReceiveObserver<AcknowledgedFailpoint>();
        }

        configure?.Invoke(new CoordinationOutboxConfigurator(services));
    }

    /// <summary>
    /// Adds an endpoint for a plain MassTransit program, served by Coordination's receive loop: messages share transactions and acknowledgements, and those from this
    /// process are delivered in memory. It has retries, a scheduler and a unit of work. A message that fails permanently becomes a dead letter instead of moving to an
    /// <c>_error</c> queue. The endpoint uses a quorum queue bound to an exchange, both with the given name.
    /// </summary>
    /// <param name="bus">The registration.</param>
    /// <param name="name">Queue and exchange.</param>
    /// <param name="configure">Adds consumers and sagas.</param>
    /// <param name="concurrentMessageLimit">Messages handled at the same time.</param>
    /// <param name="prefetchCount">Unacknowledged messages the broker may send ahead.</param>
    public static void AddCoordinationEndpoint(
        this IBusRegistrationConfigurator bus,
        string name,
        Action<IBusRegistrationContext, IReceiveEndpointConfigurator> configure,
        int concurrentMessageLimit = 128,
        int prefetchCount = 512
    ) =>
        bus.AddSingleton<IEndpointContribution>(
            new DelegateEndpoint(name, configure, concurrentMessageLimit, prefetchCount, IsGuarded: false)
        );

    /// <summary>Resolves the relay on first use to break a cycle: the relay needs the bus, the bus the endpoints, and their units of work the relay.</summary>
    private sealed class LazyRelay(IServiceProvider provider) : IOutboxRelay
    {
        private readonly Lazy<OutboxRelay> relay = new(provider.GetRequiredService<OutboxRelay>);

        public void Committed(IReadOnlyList<OutboxRow> rows, IReadOnlyList<long> olderPending) => relay.Value.Committed(rows, olderPending);

        public void TimerStored(TimeSpan delay) => relay.Value.TimerStored(delay);
    }
}

/// <summary>Options of <see cref="CoordinationOutboxRegistration.AddCoordinationOutbox"/>.</summary>
public sealed class CoordinationOutboxConfigurator
{
    private readonly IServiceCollection services;

    internal CoordinationOutboxConfigurator(IServiceCollection services) => this.services = services;

    /// <summary>Configures the limits and retries of outbox delivery.</summary>
    public CoordinationOutboxConfigurator Configure(Action<OutboxOptions> configure)
    {
        services.Configure(configure);
        return this;
    }

    /// <summary>
    /// Makes a scope's <c>IPublishEndpoint</c> and <c>ISendEndpointProvider</c> store messages in the scope's unit of work when used outside a
    /// consumer. The messages are sent after <see cref="BusOutbox.CommitAsync"/>.
    /// </summary>
    public CoordinationOutboxConfigurator UseBusOutbox()
    {
        services.TryAddScoped<ScopeOutbox>();
        services.TryAddScoped(provider => provider.GetRequiredService<ScopeOutbox>().HandOut());
        services.Replace(ServiceDescriptor.Scoped<IScopedBusContextProvider<IBus>, OutboxScopedBusContextProvider>());
        return this;
    }
}
