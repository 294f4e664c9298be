namespace Coordination.Monitor;

internal static class BallotEndpoints
{
    public static void MapBallot(this RouteGroupBuilder api)
    {
        api.MapGet(
                "/ballots",
                async (
                    string? status,
                    string? q,
                    string? after,
                    int? limit,
                    HttpContext context,
                    BallotReads ballots,
                    CancellationToken ct
                ) =>
                    Answer.Of(
                        await ballots.PageAsync(
                            Choice.OneOf("status", status, "voting", "people", "decided", "refused"),
                            q,
                            after,
                            Page.Size(limit),
                            ct,
                            Admission.Of(context).Tenants
                        )
                    )
            )
            .StaysWithinTenants();
        api.MapGet(
                "/ballots/{id:guid}",
                async (Guid id, HttpContext context, BallotBook book, CancellationToken ct) =>
                    Answer.Of(await book.ShowAsync(id, Admission.Of(context), moment: null, ct))
            )
            .IsOfOwnBallot("id");
        api.MapGet("/voters", async (BallotReads ballots, CancellationToken ct) => Answer.Of(await ballots.VotersAsync(ct)));
        api.MapGet(
                "/independence",
                async (string? policy, int? days, HttpContext context, IndependenceReads reads, CancellationToken ct) =>
                    Answer.Of(
                        await reads.ReportAsync(
                            policy,
                            Math.Clamp(days ?? IndependenceReads.DefaultDays, 1, IndependenceReads.MaxDays),
                            Admission.Of(context).Tenants,
                            ct
                        )
                    )
            )
            .StaysWithinTenants();
    }
}
