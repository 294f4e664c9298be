using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Coordination.Hosting;

/// <summary>The services of one call, which another call can replace in their position. What the application has added or removed since then stays so.</summary>
internal sealed class ReplaceableServices(IServiceCollection services)
{
    private readonly List<ServiceDescriptor> before = [.. services];
    private readonly HashSet<ServiceDescriptor> removed = [];
    private List<ServiceDescriptor> after = [.. services];

    /// <summary>Undoes the previous registration, and makes this one instead.</summary>
    public void Replace(Action register)
    {
        removed.UnionWith(after.Except(services));
        var known = after.ToHashSet();
        var inserted = services.TakeWhile(service => after.Count > 0 && !known.Contains(service)).ToList();
        var appended = services.Skip(inserted.Count).Where(service => !known.Contains(service)).ToList();
        var withdrawn = removed.Except(before).Select(IdentityOf).ToHashSet();

        services.Clear();
        services.Add(before.Where(service => !removed.Contains(service)));
        register();
        after = [.. services.Where(service => before.Contains(service) || !withdrawn.Contains(IdentityOf(service)))];

        // A later call has added a hosted service only because the previous registration lacked it.
        var hosted = after.Except(before).Where(IsHosted).Select(IdentityOf).ToHashSet();
        services.Clear();
        services.Add([.. inserted, .. after, .. appended.Where(service => !hosted.Contains(IdentityOf(service)))]);
    }

    private static bool IsHosted(ServiceDescriptor service) => service.ServiceType == typeof(Microsoft.Extensions.Hosting.IHostedService);

    private static (Type, object? Key, object? Implementation) IdentityOf(ServiceDescriptor service) =>
        service.IsKeyedService
            ? (service.ServiceType, service.ServiceKey, null)
            : (
                service.ServiceType,
                null,
                service.ImplementationType ?? service.ImplementationInstance?.GetType() ?? (object?)service.ImplementationFactory?.Method
            );
}
