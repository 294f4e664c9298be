namespace Coordination.Monitor;

internal static class DeadLetterEndpoints
{
    public static void MapDeadLetter(this RouteGroupBuilder api)
    {
        api.MapGet("/dead-letters/groups", async (GroupReads groups, CancellationToken ct) => Answer.Of(await groups.GetAsync(ct)));
        api.MapGet(
            "/dead-letters",
            async (
                string? group,
                Guid? run,
                string? reason,
                string? type,
                string? state,
                string? q,
                string? after,
                int? limit,
                DeadLetterReads letters,
                CancellationToken ct
            ) => Answer.Of(await letters.PageAsync(Query(group, run, reason, type, state, q), after, Page.Size(limit), ct))
        );
        api.MapGet(
            "/dead-letters/export",
            async (
                string? group,
                Guid? run,
                string? reason,
                string? type,
                string? state,
                string? q,
                string? format,
                DeadLetterReads letters,
                CancellationToken ct
            ) =>
                await DeadLetterExport.BeginAsync(
                    letters,
                    Query(group, run, reason, type, state, q),
                    Choice.OneOf("format", format, "csv", "json") is null or "csv",
                    ct
                )
        );
        api.MapGet(
            "/dead-letters/{id:long}",
            async (long id, HttpContext context, DeadLetterService service, CancellationToken ct) =>
                Answer.Of(await service.ShowAsync(id, Admission.Of(context), ct))
        );
    }

    private static DeadLetterQuery Query(string? group, Guid? run, string? reason, string? type, string? state, string? q) =>
        new(group, run, reason, type, Choice.OneOf("state", state, "open", "all") == "all", q);
}
