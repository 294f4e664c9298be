using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Runs a call's <see cref="EffectIntent.TargetCheck"/>. It follows the stops and the backend, so that a paused target is not contacted.</summary>
internal sealed class TargetGate(StepJournal journal, StepFailures failures) : ICallGate
{
    public async ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        if (call.Intent.TargetCheck is not { } check)
        {
            return GateVerdict.Admitted;
        }

        string? refusal;
        try
        {
            refusal = await check(cancellationToken);
        }
        catch (CallFailedException unreachable)
        {
            call.Unreachable = unreachable;
            return GateVerdict.Admitted;
        }

        if (refusal is null)
        {
            return GateVerdict.Admitted;
        }

        var detail = Text.Bounded(refusal, 500);
        await journal.AppendAsync(
            journal.Record(JournalKind.Decision, call.Intent) with
            {
                Code = ReasonCode.AdmissionDenied,
                Detail = detail,
            }
        );
        return new GateVerdict.Refuse(failures.Of(call.Intent, ReasonCode.AdmissionDenied, retryable: false, detail: detail));
    }
}
