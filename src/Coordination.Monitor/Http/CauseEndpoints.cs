namespace Coordination.Monitor;

/// <summary>What a person needs to decide on a run: its chain, and the arguments of an effect.</summary>
internal static class CauseEndpoints
{
    /// <param name="run">The routes of one run, which check the viewer's tenants.</param>
    public static void MapCauses(this RouteGroupBuilder run)
    {
        run.MapGet("/chain", async (Guid id, Reads reads, CancellationToken ct) => Answer.Of(await new ChainReads(reads).OfAsync(id, ct)));
        run.MapGet(
                "/effects/call",
                async (Guid id, string? key, HttpContext context, Reads reads, IAuditTrail audit, CancellationToken ct) =>
                    Answer.Of(
                        await new EffectCallReads(reads, audit).LastAsync(Admission.Of(context), id, key ?? "", ct)
                            ?? throw Refusal.NotFound("The run's journal has no call with this key")
                    )
            )
            .Requires(MonitorRole.PayloadReader);
    }
}
