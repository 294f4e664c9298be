namespace Coordination.Monitor;

/// <summary>A run's transcript, and the runs below it.</summary>
internal static class TranscriptEndpoints
{
    /// <param name="run">The routes of one run, which check the viewer's tenants.</param>
    public static void MapTranscript(this RouteGroupBuilder run)
    {
        run.MapGet(
                "/transcript",
                async (
                    Guid id,
                    string? step,
                    string? after,
                    int? limit,
                    int? at,
                    HttpContext context,
                    TranscriptReads transcripts,
                    CancellationToken stop
                ) => Answer.Of(await transcripts.PageAsync(Admission.Of(context), new(id, step, after, Page.Size(limit), at), stop))
            )
            .Requires(MonitorRole.PayloadReader);
        run.MapGet(
            "/descendants",
            async (Guid id, int? at, RunPageReads page, DescendantReads descendants, CancellationToken stop) =>
                Answer.Of(await descendants.OfAsync((await page.FileAsync(id, stop)).AsOf(at), stop))
        );
    }
}
