using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Store;

/// <summary>Marks a container in which Coordination shares no data source, bus or health check with the application.</summary>
internal sealed class Isolation
{
    public static bool IsIn(IServiceCollection services) => services.Any(service => service.ServiceType == typeof(Isolation));

    public static bool IsIn(IServiceProvider services) => services.GetService<Isolation>() is not null;
}
