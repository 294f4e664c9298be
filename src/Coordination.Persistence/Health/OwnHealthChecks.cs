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

    /// <summary>Decides whether the application has the checks, with or without isolation. The last call counts.</summary>
    public static void ShowOwnHealthChecks(this IServiceCollection services, bool areShown) => services.AddSingleton(new Choice(areShown));

    private sealed record Choice(bool AreShown);

    private sealed record Entry(string Name, HealthCheckRegistration Check);

    private sealed class Adjustment(IServiceProvider services) : IPostConfigureOptions<HealthCheckServiceOptions>
    {
        public void PostConfigure(string? name, HealthCheckServiceOptions options)
        {
            var isIsolated = Isolation.IsIn(services);
            var areShown = services.GetService<Choice>()?.AreShown ?? !isIsolated;
            foreach (var (plain, check) in services.GetServices<Entry>())
            {
                if (!areShown)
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
