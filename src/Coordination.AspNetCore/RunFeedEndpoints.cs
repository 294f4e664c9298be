using System.Diagnostics.CodeAnalysis;
using Coordination.AspNetCore;
using Coordination.Client;
using Coordination.Workers;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Serves the live feeds of runs in an ASP.NET Core application.</summary>
public static class RunFeedEndpoints
{
    /// <summary>
    /// Serves the feed of a run and its descendants as server-sent events, from the cursor in <c>Last-Event-ID</c> or <c>?after=</c>. Decide who may read it: pass
    /// <paramref name="authorize"/>, or call <c>RequireAuthorization</c> or <c>AllowAnonymous</c> on the result. Otherwise every request fails.
    /// </summary>
    /// <param name="endpoints">The application or a route group.</param>
    /// <param name="pattern">A route with the parameter <c>runId</c>, such as <c>/runs/{runId}/events</c>.</param>
    /// <param name="authorize">
    /// Whether this request may read this run. It is asked for every connection, before the run is looked up, and false is answered with 404. Without it, any user who
    /// passes the endpoint's policy can read every run that the application's database login can.
    /// </param>
    /// <exception cref="ArgumentException">The pattern has no parameter <c>runId</c>.</exception>
    /// <exception cref="InvalidOperationException">The application has no <see cref="RunClient"/>.</exception>
    public static RouteHandlerBuilder MapRunFeed(
        this IEndpointRouteBuilder endpoints,
        [StringSyntax("Route")] string pattern,
        Func<HttpContext, Guid, Task<bool>>? authorize = null
    )
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        // A group's prefix may have the parameter.
        if (endpoints is not RouteGroupBuilder && RoutePatternFactory.Parse(pattern).GetParameter("runId") is null)
            throw new ArgumentException("The pattern needs the parameter runId, as in \"/runs/{runId}/events\".", nameof(pattern));
        FeedEndpoint.RequireClient(endpoints, nameof(MapRunFeed));
        return endpoints.MapGet(pattern, ([FromRoute] Guid runId, HttpContext http) => OpenAsync(runId, http, authorize));
    }

    private static async Task<IResult> OpenAsync(Guid runId, HttpContext http, Func<HttpContext, Guid, Task<bool>>? authorize)
    {
        if (authorize is null && !HasAccessRule(http))
        {
            throw new InvalidOperationException(
                "Nobody has decided who may read this feed. Pass MapRunFeed a callback that checks the user's access to the run, "
                    + "or call RequireAuthorization or AllowAnonymous on its result."
            );
        }

        return await FeedEndpoint.OpenAsync(
            http,
            async (runs, after) =>
            {
                var check =
                    authorize is null || await authorize(http, runId)
                        ? await runs.CheckFeedAsync(runId, after, http.RequestAborted)
                        : FeedCheck.UnknownRun;
                return check switch
                {
                    FeedCheck.UnknownRun => Results.Problem($"There is no run {runId}.", statusCode: StatusCodes.Status404NotFound),
                    FeedCheck.BadCursor => Results.Problem(
                        "The cursor is not from this run's feed.",
                        statusCode: StatusCodes.Status400BadRequest
                    ),
                    FeedCheck.Ended => Results.NoContent(),
                    _ => new FeedStream(cancellationToken => runs.WatchAsync(runId, after, cancellationToken)),
                };
            }
        );
    }

    // A fallback policy does not count: it was not chosen with runs in mind.
    private static bool HasAccessRule(HttpContext http) =>
        http.GetEndpoint()?.Metadata.Any(item => item is IAuthorizeData or AuthorizationPolicy or IAllowAnonymous) is true;
}
