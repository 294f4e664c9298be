using System.ComponentModel;
using Coordination.Persistence;
using Microsoft.Extensions.Hosting;

namespace Coordination.Monitor;

/// <summary>Who asks, and what the monitor lets them do.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Me(
    string User,
    IReadOnlyList<MonitorRole> Roles,
    string Environment,
    string Version,
    DateTimeOffset Now,
    string? SignOut,
    int ConfirmAbove,
    bool HasBroker
)
{
    /// <summary>Whose work the user sees; null: everybody's.</summary>
    public IReadOnlyList<string>? Tenants { get; init; }

    /// <summary>What agents may do in another's name; null where each team is kept to its own.</summary>
    public string? OpenDoor { get; init; }

    /// <summary>The trace viewer's URL, with the placeholder <c>{traceId}</c>; null if there is none.</summary>
    public string? TraceUrl { get; init; }
}

internal static class MeEndpoints
{
    private static readonly string Version = typeof(MeEndpoints).Assembly.GetName().Version?.ToString(3) ?? "0";

    public static void MapMe(this RouteGroupBuilder api) =>
        api.MapGet(
                "/me",
                (HttpContext context, MonitorOptions options, IHostEnvironment environment, IUnitOfWorkFactory units, TimeProvider time) =>
                {
                    var viewer = Admission.Of(context);
                    return Answer.Of(
                        new Me(
                            viewer.Name,
                            [.. viewer.Roles.Order()],
                            options.EnvironmentName ?? environment.EnvironmentName.ToLowerInvariant(),
                            Version,
                            time.GetUtcNow(),
                            options.SignOutPath,
                            options.ConfirmAbove,
                            !units.Dialect.IsEmbedded
                        )
                        {
                            Tenants = viewer.Tenants is { } own ? [.. own.Order(StringComparer.Ordinal)] : null,
                            // A monitor beside the hosts does not know their guard.
                            OpenDoor = context.RequestServices.GetService<OpenDoor>()?.What,
                            TraceUrl = options.TraceUrl is "" ? null : options.TraceUrl,
                        }
                    );
                }
            )
            .StaysWithinTenants();
}
