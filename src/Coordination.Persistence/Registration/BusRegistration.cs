using MassTransit;
using MassTransit.Configuration;
using MassTransit.DependencyInjection;
using MassTransit.Monitoring;
using MassTransit.Transports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Coordination.Persistence;

/// <summary>Registers Coordination's bus: as the container's <see cref="IBus"/> or, in isolation, as a bus that the application's MassTransit does not see.</summary>
internal static class BusRegistration
{
    private static readonly Type[] Observers =
    [
        typeof(IBusObserver),
        typeof(IReceiveEndpointObserver),
        typeof(IReceiveObserver),
        typeof(IConsumeObserver),
        typeof(ISendObserver),
        typeof(IPublishObserver),
    ];

    public static void AddOwnBus(this IServiceCollection services, Action<IBusRegistrationConfigurator> configure)
    {
        if (Isolation.IsIn(services))
        {
            AddIsolated(services, configure);
            return;
        }

        services.AddMassTransit(bus =>
        {
            bus.DisableUsageTelemetry();
            bus.AddCoordinationOutbox(outbox => outbox.UseBusOutbox());
            configure(bus);
        });
        // These are applied first, so that the application's own settings override them.
        services.Insert(
            0,
            ServiceDescriptor.Singleton<IConfigureOptions<MassTransitHostOptions>>(
                new ConfigureOptions<MassTransitHostOptions>(UseDefaults)
            )
        );
        SecondBusHint.Install();
    }

    /// <summary>The bus keeps retrying while the broker is unavailable, and the host starts without waiting for it.</summary>
    private static void UseDefaults(MassTransitHostOptions options) =>
        (options.WaitUntilStarted, options.StopTimeout) = (false, TimeSpan.FromSeconds(30));

    /// <summary>Unlike <c>AddMassTransit</c>, this leaves the bus out of the application's hosted service, health checks and observers.</summary>
    private static void AddIsolated(IServiceCollection services, Action<IBusRegistrationConfigurator> configure)
    {
        // Only AddMassTransit names MassTransit's metrics, and no bus starts without the names. These come first, so that the application's override them.
        services.Insert(
            0,
            ServiceDescriptor.Singleton<IConfigureOptions<InstrumentationOptions>, ConfigureDefaultInstrumentationOptions>()
        );
        var before = services.ToHashSet();
        services.AddSingleton<IHostedService>(provider =>
        {
            var options = new MassTransitHostOptions();
            UseDefaults(options);
            var depot = new BusDepot([provider.GetRequiredService<OwnBus>().Instance], provider.GetRequiredService<ILogger<BusDepot>>());
            return new MassTransitHostedService(depot, Options.Create(options));
        });
        services.TryAddScoped<BusOutbox>();
        var bus = new ServiceCollectionBusConfigurator<ICoordinationBus, CoordinationBus>(services);
        bus.AddCoordinationOutbox();
        KeepObserversApart(services, () => configure(bus));
        bus.Complete();

        var added = services.Where(service => !before.Contains(service)).ToList();
        services.Remove(added.Single(service => service.ServiceType == typeof(IBusInstance)));
        var context = added.Single(service => service.ServiceType == typeof(Bind<ICoordinationBus, IBusRegistrationContext>));
        services.Replace(
            ServiceDescriptor.Singleton(context.ServiceType, provider => context.ImplementationFactory!(new WithOwnObservers(provider)))
        );
    }

    /// <summary>
    /// MassTransit connects every registered observer to every bus, which would show our messages to the application's audit and metrics. Those that
    /// <paramref name="configure"/> adds are meant for our bus, so they get its key.
    /// </summary>
    private static void KeepObserversApart(IServiceCollection services, Action configure)
    {
        var applications = TakeObservers(services);
        configure();
        foreach (var own in TakeObservers(services))
        {
            services.AddKeyedSingleton(
                own.ServiceType,
                typeof(ICoordinationBus),
                (provider, _) =>
                    own.ImplementationInstance
                    ?? own.ImplementationFactory?.Invoke(provider)
                    ?? ActivatorUtilities.CreateInstance(provider, own.ImplementationType!)
            );
        }

        services.Add(applications);
    }

    private static List<ServiceDescriptor> TakeObservers(IServiceCollection services)
    {
        var observers = services.Where(service => !service.IsKeyedService && Observers.Contains(service.ServiceType)).ToList();
        observers.ForEach(observer => services.Remove(observer));
        return observers;
    }

    private interface ICoordinationBus : IBus;

    private sealed class CoordinationBus(IBusControl bus) : BusInstance<ICoordinationBus>(bus), ICoordinationBus;

    private sealed class WithOwnObservers(IServiceProvider services) : IServiceProvider
    {
        public object? GetService(Type serviceType) =>
            serviceType.GenericTypeArguments is [var item]
            && Observers.Contains(item)
            && serviceType.GetGenericTypeDefinition() == typeof(IEnumerable<>)
                ? services.GetKeyedServices(item, typeof(ICoordinationBus))
                : services.GetService(serviceType);
    }
}
