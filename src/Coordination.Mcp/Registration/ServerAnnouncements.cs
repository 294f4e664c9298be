using System.Reflection;
using Coordination.Contracts.V1;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Mcp;

/// <summary>Before the worker's first announcement, finds the servers that each agent's constructor takes, directly or through other services.</summary>
internal sealed class ServerAnnouncements(IServiceCollection services, IServiceProvider provider) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        foreach (var agent in provider.GetServices<AgentRegistration>())
        {
            var names = ServersOf(agent.Class, [])
                .Concat(agent.Adapter.McpServers)
                .Distinct(StringComparer.Ordinal)
                .Order(StringComparer.Ordinal)
                .ToList();
            if (names.Count > ServerPin.MaxServers)
            {
                throw new InvalidOperationException(
                    $"Agent '{agent.Type}' uses {names.Count} MCP servers; at most {ServerPin.MaxServers} are allowed."
                );
            }

            agent.Options.McpServers.Clear();
            foreach (var name in names)
            {
                var pin =
                    provider.GetKeyedService<PinnedServer>(name)?.Pin
                    ?? throw new InvalidOperationException(
                        $"Agent '{agent.Type}' uses the MCP server '{name}', which is in no registered lock file. Pin it with `{PrintedCommand.Of("mcp pin", name)}`."
                    );
                var tools = pin.Included.ToDictionary(tool => tool.Name, tool => EnumNames.Of(tool.Class), StringComparer.Ordinal);
                agent.Options.McpServers.Add(
                    new AnnouncedMcpServer
                    {
                        Name = pin.Name,
                        Owner = pin.Owner,
                        Tools = tools,
                    }
                );
            }
        }

        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private IEnumerable<string> ServersOf(Type? type, HashSet<Type> visited) =>
        type is null || !visited.Add(type)
            ? []
            : type.GetConstructors()
                .SelectMany(constructor => constructor.GetParameters())
                .SelectMany(parameter => ServersOf(parameter, visited));

    private IEnumerable<string> ServersOf(ParameterInfo parameter, HashSet<Type> visited)
    {
        var key = parameter.GetCustomAttribute<FromKeyedServicesAttribute>()?.Key;
        if (parameter.ParameterType == typeof(PinnedServer))
        {
            return key is string name && (!parameter.HasDefaultValue || provider.GetKeyedService<PinnedServer>(name) is not null)
                ? [name]
                : [];
        }

        var service = services.LastOrDefault(one => one.ServiceType == parameter.ParameterType && Equals(one.ServiceKey, key));
        var implementation = service is { IsKeyedService: true } ? service.KeyedImplementationType : service?.ImplementationType;
        // A factory hides its class. The service's own type is the best guess.
        return ServersOf(implementation ?? service?.ServiceType, visited);
    }
}
