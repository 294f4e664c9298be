using MassTransit;
using MassTransit.DependencyInjection;
using MassTransit.Transports;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Persistence;

/// <summary>The bus that the outbox was added to. The container may have others, and then resolves <see cref="IBusInstance"/> to the last.</summary>
internal abstract class OwnBus
{
    public abstract IBusInstance Instance { get; }

    public abstract IBusRegistrationContext Context { get; }

    /// <summary>Returns the implementation for the bus that is being registered.</summary>
    public static Type TypeFor(IBusRegistrationConfigurator bus) =>
        typeof(OfType<>).MakeGenericType(
            Array
                .Find(
                    bus.GetType().GetInterfaces(),
                    one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(IBusRegistrationConfigurator<>)
                )
                ?.GenericTypeArguments[0]
                ?? typeof(IBus)
        );

    private sealed class OfType<TBus>(IServiceProvider services) : OwnBus
        where TBus : class, IBus
    {
        public override IBusInstance Instance =>
            typeof(TBus) == typeof(IBus)
                ? services.GetRequiredService<Bind<IBus, IBusInstance>>().Value
                : services.GetRequiredService<IBusInstance<TBus>>();

        public override IBusRegistrationContext Context => services.GetRequiredService<Bind<TBus, IBusRegistrationContext>>().Value;
    }
}
