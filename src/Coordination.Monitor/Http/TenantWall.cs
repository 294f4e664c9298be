using System.Net;

namespace Coordination.Monitor;

/// <summary>On an endpoint: what it answers and does is of the viewer's tenants alone. Every endpoint that does not say so is closed to whoever is kept to some tenants.</summary>
internal sealed record WithinTenants
{
    public static WithinTenants Said { get; } = new();
}

/// <summary>Keeps people to the work of their tenants.</summary>
internal static class TenantWall
{
    /// <summary>The endpoint itself looks at <see cref="Viewer.Tenants"/>, or shows nothing of anybody's.</summary>
    public static TBuilder StaysWithinTenants<TBuilder>(this TBuilder endpoint)
        where TBuilder : IEndpointConventionBuilder => endpoint.WithMetadata(WithinTenants.Said);

    /// <summary>What is named by these values of the route or the query is one of the viewer's tenants', or unknown.</summary>
    public static TBuilder IsOfOwnRun<TBuilder>(this TBuilder endpoint, params string[] names)
        where TBuilder : IEndpointConventionBuilder =>
        Behind(
            endpoint,
            names,
            "run",
            (services, tenants, runs, stop) => services.GetRequiredService<TenantReads>().HaveRunsAsync(tenants, runs, stop)
        );

    public static TBuilder IsOfOwnBallot<TBuilder>(this TBuilder endpoint, params string[] names)
        where TBuilder : IEndpointConventionBuilder =>
        Behind(
            endpoint,
            names,
            "ballot",
            (services, tenants, ballots, stop) => services.GetRequiredService<TenantReads>().HaveBallotsAsync(tenants, ballots, stop)
        );

    /// <summary>Why somebody who is kept to some tenants does not get in; null: they do.</summary>
    public static Refusal? Closed(HttpContext http, Viewer viewer) =>
        viewer.Tenants is null || http.GetEndpoint()?.Metadata.GetMetadata<WithinTenants>() is not null
            ? null
            : Refusal.Of(
                HttpStatusCode.Forbidden,
                "ALL_TENANTS",
                "This page requires access to all tenants",
                viewer.Tenants.Count == 0
                    ? "No tenant is assigned to you."
                    : $"You are restricted to {string.Join(", ", viewer.Tenants.Order(StringComparer.Ordinal))}."
            );

    private static TBuilder Behind<TBuilder>(
        TBuilder endpoint,
        string[] names,
        string what,
        Func<IServiceProvider, IReadOnlySet<string>, IEnumerable<Guid>, CancellationToken, Task<bool>> have
    )
        where TBuilder : IEndpointConventionBuilder =>
        endpoint
            .StaysWithinTenants()
            .AddEndpointFilter(
                async (context, next) =>
                {
                    var http = context.HttpContext;
                    if (Admission.Of(http).Tenants is { } tenants)
                    {
                        var ids = names.Select(name =>
                            Guid.TryParse((string?)http.Request.RouteValues[name] ?? http.Request.Query[name].ToString(), out var id)
                                ? id
                                : default
                        );
                        if (!await have(http.RequestServices, tenants, ids, http.RequestAborted))
                            return new RefusalAnswer(Refusal.NotFound($"There is no such {what}"));
                    }
                    return await next(context);
                }
            );
}
