using System.Reflection;
using Microsoft.Extensions.AI;

namespace Coordination.TestHost;

/// <summary>The services of a replay, in which an agent's constructor gets its chat clients through <see cref="CallWatch"/>. The container is unchanged.</summary>
internal sealed class WatchedAgents(IServiceProvider services, IReadOnlySet<Type> agents, AsyncServiceScope? scope = null)
    : IKeyedServiceProvider,
        IServiceScopeFactory,
        IServiceScope,
        IAsyncDisposable
{
    public IServiceProvider ServiceProvider => this;

    /// <summary>Whether the container does no more for this agent than to call its only constructor, which takes a chat client.</summary>
    public static bool CanWatch(ServiceDescriptor agent) =>
        agent is { Lifetime: not ServiceLifetime.Singleton, ImplementationType: { } type }
        && type == agent.ServiceType
        && !type.IsAssignableTo(typeof(IDisposable))
        && !type.IsAssignableTo(typeof(IAsyncDisposable))
        && type.GetConstructors() is [_]
        && ClientsOf(type).Any();

    public object? GetService(Type serviceType) =>
        serviceType == typeof(IServiceScopeFactory) ? this
        : agents.Contains(serviceType) ? Create(serviceType)
        : services.GetService(serviceType);

    public object? GetKeyedService(Type serviceType, object? serviceKey) => services.GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        services.GetRequiredKeyedService(serviceType, serviceKey);

    public IServiceScope CreateScope()
    {
        var created = services.CreateAsyncScope();
        return new WatchedAgents(created.ServiceProvider, agents, created);
    }

    public void Dispose() => scope?.Dispose();

    public ValueTask DisposeAsync() => scope?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static IEnumerable<ParameterInfo> ClientsOf(Type agent) =>
        agent.GetConstructors()[0].GetParameters().Where(parameter => parameter.ParameterType == typeof(IChatClient));

    private object? Create(Type agent)
    {
        var clients = ClientsOf(agent)
            .Select(parameter => services.GetKeyedService<IChatClient>(parameter.GetCustomAttribute<FromKeyedServicesAttribute>()?.Key))
            .ToList();
        return clients.Contains(null)
            ? services.GetService(agent)
            : ActivatorUtilities.CreateInstance(services, agent, [.. clients.Select(client => CallWatch.Around(client!))]);
    }
}
