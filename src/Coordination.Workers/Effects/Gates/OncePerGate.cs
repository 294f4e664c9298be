using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Refuses a business effect that another step has reserved within its deduplication window.</summary>
internal sealed class OncePerGate(SessionSettings settings, StepJournal journal, StepFailures failures) : ICallGate
{
    public async ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        // A step that has already started the effect skips this check.
        if (call.Intent.Guard is null || call.Known is not null || await HolderAsync(call.Intent) is not { } holder)
        {
            return GateVerdict.Admitted;
        }

        var isOurs =
            holder.RunId == settings.Command.RunId && string.Equals(holder.StepId, settings.Command.StepId, StringComparison.Ordinal);
        return isOurs || holder.Until <= journal.Now
            ? GateVerdict.Admitted
            : new GateVerdict.Refuse(await RefusedAsync(call.Intent, holder));
    }

    /// <summary>Builds the failure for a business effect that another step reserved concurrently.</summary>
    public async Task<EffectFailure> TakenAsync(EffectIntent intent) => await RefusedAsync(intent, await HolderAsync(intent));

    /// <summary>Finds the reservation that lasts longest among the forms of the guard.</summary>
    private async Task<(Guid RunId, string StepId, DateTimeOffset Until)?> HolderAsync(EffectIntent intent)
    {
        var holders = await Task.WhenAll(intent.Guards.Select(guard => journal.HolderAsync(guard)));
        return holders.MaxBy(holder => holder?.Until);
    }

    private async Task<EffectFailure> RefusedAsync(EffectIntent intent, (Guid RunId, string StepId, DateTimeOffset Until)? holder)
    {
        var who = holder is { } found ? $"step '{found.StepId}' of run {found.RunId}, which has it until {found.Until:u}" : "another step";
        await journal.AppendAsync(
            journal.Record(JournalKind.Decision, intent) with
            {
                Code = ReasonCode.IdempotencyConflict,
                Detail = Text.Bounded($"wanted by {who} before", 500),
            }
        );
        return failures.Of(
            intent,
            ReasonCode.IdempotencyConflict,
            retryable: false,
            detail: $"The same effect ({settings.LoggedScopeOf(intent)}) was made or is under way for {who}. "
                + "If it has been reversed, rerun that run, or use `coordination effects release`."
        );
    }
}
