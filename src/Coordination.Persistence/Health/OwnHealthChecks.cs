using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Coordination.Persistence;

/// <summary>Adds our health checks beside the application's. A check whose name the application uses gets a prefix. In isolation all do, and they are opt-in.</summary>
internal static class OwnHealthChecks
{
    public static void AddOwnHealthCheck<TCheck>(this IServiceCollection services, string name)
        where TCheck : class, IHealthCheck
    {
        var check = new HealthCheckRegistration(
            name,
            ActivatorUtilities.GetServiceOrCreateInstance<TCheck>,
            failureStatus: null,
            tags: ["ready"]
        );
        services.AddHealthChecks().Add(check);
        services.AddSingleton(new Entry(name, check));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IPostConfigureOptions<HealthCheckServiceOptions>, Adjustment>());
    }

    /// <summary>Marks a container whose application has asked for the checks.</summary>
    internal sealed class Wanted;

    private sealed record Entry(string Name, HealthCheckRegistration Check);

    private sealed class Adjustment(IServiceProvider services) : IPostConfigureOptions<HealthCheckServiceOptions>
    {
        public void PostConfigure(string? name, HealthCheckServiceOptions options)
        {
            var isIsolated = Isolation.IsIn(services);
            foreach (var (plain, check) in services.GetServices<Entry>())
            {
                if (isIsolated && services.GetService<Wanted>() is null)
                {
                    options.Registrations.Remove(check);
                }
                else if (
                    isIsolated
                    || options.Registrations.Any(other => other != check && plain.Equals(other.Name, StringComparison.OrdinalIgnoreCase))
                )
                {
                    check.Name = $"coordination-{plain}";
                }
            }
        }
    }
}
