using Coordination.AspNetCore;
using Coordination.Client;
using Coordination.Workers;

namespace Coordination.Monitor;

/// <summary>The live feed of a run and its descendants, with their published text.</summary>
internal static class RunFeedEndpoint
{
    /// <param name="run">The routes of one run, which check the viewer's tenants.</param>
    public static void MapFeed(this RouteGroupBuilder run) =>
        run.MapGet("/feed", OpenAsync).Requires(MonitorRole.PayloadReader).ExcludeFromDescription();

    private static async Task<IResult> OpenAsync(
        Guid id,
        HttpContext context,
        RunClient runs,
        LiveFeed connections,
        MonitorOptions options,
        IAuditTrail audit,
        CancellationToken stop
    )
    {
        var (viewer, after) = (Admission.Of(context), FeedStream.CursorOf(context.Request));
        switch (await runs.CheckFeedAsync(id, after, stop))
        {
            case FeedCheck.UnknownRun:
                throw Refusal.NotFound("There is no such run");
            case FeedCheck.BadCursor:
                throw Refusal.BadRequest(
                    "The cursor is invalid",
                    new BodyProblem("BAD_CURSOR", "after", "It is not from this run's feed.")
                );
            case FeedCheck.Ended:
                return Results.NoContent();
        }

        // A listener without topics counts this stream against the limit of live connections.
        context.Response.RegisterForDispose(
            connections.Join(LiveTopics.Parse(null), after: null, options.LiveConnections, $"{viewer.Name} {viewer.From}")
                ?? throw LiveEndpoints.TooManyListeners(options)
        );
        await audit.WriteAsync(new AuditEntry(viewer, AuditKind.PayloadRead, $"live text of run {id}", id, "done"), stop);
        return new FeedStream(cancellationToken => runs.WatchAsync(id, after, cancellationToken));
    }
}
