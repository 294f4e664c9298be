using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Coordination.Api;

internal static class ToolServices
{
    /// <summary>Adds what the HTTP API and the MCP server share. Each has its own <see cref="ToolCatalog"/> and <see cref="ToolRuns"/>.</summary>
    public static IServiceCollection AddToolRunReads(this IServiceCollection services)
    {
        services.TryAddSingleton(TimeProvider.System);
        services.AddRunClient();
        services.AddOperationsSchema();
        services.TryAddSingleton<MonitorOptions>();
        services.TryAddSingleton<Reads>();
        services.TryAddSingleton<RunWatch>();
        services.TryAddSingleton<ToolRunReads>();
        services.TryAddSingleton<UploadLimit>();
        return services;
    }
}
