using Coordination.Mcp;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds pinned MCP servers to a worker.</summary>
public static class McpServiceCollectionExtensions
{
    /// <summary>
    /// Registers each server of a lock file as a keyed <see cref="PinnedServer"/>. An agent takes one with <c>[FromKeyedServices("name")]</c> in its
    /// constructor, and the worker announces that it uses this server. No server is contacted before its first call.
    /// </summary>
    /// <param name="services">The program's services.</param>
    /// <param name="lockFile">The file that <c>coordination mcp pin</c> has written. A relative path starts at the current directory, or else at the program's.</param>
    /// <param name="configure">Changes the defaults.</param>
    /// <exception cref="InvalidDataException">The file is missing or invalid. The message names the line and the cause.</exception>
    /// <exception cref="ArgumentException">An option is out of range, or a server of that name is already registered.</exception>
    public static IServiceCollection AddMcpServers(
        this IServiceCollection services,
        string lockFile = "mcp.lock.json",
        Action<PinnedServerOptions>? configure = null
    )
    {
        var (path, options) = (PinnedServer.Locate(lockFile), PinnedServerOptions.From(configure));
        foreach (var pin in LockReader.Read(path))
        {
            if (services.Any(service => service.ServiceType == typeof(PinnedServer) && pin.Name.Equals(service.ServiceKey)))
            {
                throw new ArgumentException(
                    $"MCP server '{pin.Name}' is already registered. Give it another name in {lockFile}.",
                    nameof(lockFile)
                );
            }

            services.AddKeyedSingleton(
                pin.Name,
                (provider, _) => new PinnedServer(pin, path, options, provider.GetService<ILogger<PinnedServer>>())
            );
        }

        return services.AddHostedService(provider => new ServerAnnouncements(services, provider));
    }
}
