using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Releases the <c>OncePer</c> guard of an effect that was reversed, so that another run can make it again.</summary>
internal sealed class ReleaseEffectAction(Reads reads) : OperatorAction
{
    public override string Kind => AuditKind.EffectRelease;

    public override async Task<TargetPreview> PreviewAsync(
        OperationTarget target,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        if (await TargetRun.FindAsync(reads, target.Run!.Value, cancellationToken) is not { } run)
            return TargetRun.None(target.Run.Value);
        var (id, key) = (run.RunId, target.Effect!);
        var guards = await reads.QueryAsync(
            $"""
            SELECT 1 FROM coordination.effect_guard
            WHERE tenant = {run.Tenant} AND effect_key = {key} AND run_id = {id} AND held_until > {Sql.Now}
            """,
            _ => 1,
            cancellationToken
        );
        // The compensation of a calling step may have reversed the effect.
        var roots = await reads.QueryAsync(
            $"SELECT root_run_id FROM coordination.run_child WHERE run_id = {id}",
            row => row.Id("root_run_id"),
            cancellationToken
        );
        var account = await reads.AccountAsync(roots is [var root] ? root : id, cancellationToken);
        var act = account.All.FirstOrDefault(one => one.Key == key);
        return new TargetPreview($"effect {key} of run {id}", $"/runs/{id}/effects", "let another run make this effect again")
        {
            RunId = id,
            Known = run,
            Refusal =
                guards.Count == 0 ? $"Run {id} holds no OncePer guard for effect {key}."
                : (act is null ? account.IsCutOff : !account.MayBeReversed(act))
                    ? $"Effect {key} has not been reversed. Compensate its run, or record a reversal with `{PrintedCommand.Of("runs undo", id).Option("by-hand", act?.StepId ?? "STEP")}`."
                : null,
        };
    }

    public override ValueTask<string> DoAsync(
        IUnitOfWork work,
        TargetPreview look,
        OperationRequest request,
        Viewer viewer,
        CancellationToken cancellationToken
    )
    {
        work.Execute(OncePerGuards.Release(((TargetRun)look.Known!).Tenant, [request.Targets![0].Effect!]));
        return ValueTask.FromResult("guard released");
    }
}
