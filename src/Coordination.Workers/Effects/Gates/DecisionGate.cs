using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>Refuses an effect with a tier unless a ballot's decision allows exactly this effect.</summary>
internal sealed class DecisionGate(StepCommand command, StepJournal journal, EffectLedger ledger, StepFailures failures) : ICallGate
{
    private JsonElement? convertedInput;

    /// <summary>Lets the step's own decision allow the input as the agent has got it. The voters have decided on the caller's JSON.</summary>
    public void TakeConvertedInput(JsonElement converted)
    {
        if (command is ExecuteCommand { Decision: not null } step && !InputConversion.MergesMembers(step.Input, converted))
        {
            convertedInput = converted;
        }
    }

    public async ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        if (call.Intent.Decision is null)
        {
            return call.Intent.Tool.Tier is { } tier
                ? new GateVerdict.Refuse(
                    await DeniedAsync(
                        call.Intent,
                        $"An effect of tier {tier} needs a decision: call its agent with a decision of that tier, and present that to the effect. In C#, you can also hold a ballot over its arguments, and pass new DecisionToken(ballotId, option)."
                    )
                )
                : GateVerdict.Admitted;
        }

        call.InputHashes = InputHashesFor(call.Intent);
        var admission = await journal.AdmitAsync(call.Admitted, cancellationToken);
        call.Redeems = admission.Redeems;
        return admission.Refusal is null
            ? GateVerdict.Admitted
            : new GateVerdict.Refuse(await DeniedAsync(call.Intent, admission.Refusal + DifferenceFromInput(call.Intent)));
    }

    private string[] InputHashesFor(EffectIntent intent) =>
        command is ExecuteCommand step
        && intent.Decision == step.Decision
        && convertedInput is { } converted
        && intent.GivenArgs.ValueKind != JsonValueKind.Undefined
        && JsonElement.DeepEquals(intent.GivenArgs, converted)
        && !WasRefused(intent)
            ? CanonicalForms.Hashes(step.Input)
            : [];

    /// <summary>An earlier release has refused a converted input, and the agent may have acted on that refusal.</summary>
    private bool WasRefused(EffectIntent intent) =>
        ledger.Resumed.Any(record =>
            record is { Kind: JournalKind.Decision, Code: ReasonCode.AdmissionDenied }
            && (record.Key, record.ArgsHash) == (intent.Key, intent.ArgsHash)
        );

    /// <summary>The ballot before a step has decided on its input, which the agent may have changed.</summary>
    private string DifferenceFromInput(EffectIntent intent)
    {
        if (command is not ExecuteCommand { Decision: not null, Input: var sent })
        {
            return "";
        }

        var (input, arguments) = (convertedInput ?? sent, JsonElement.Parse(intent.Args));
        return
            ValueLoss.Differences(input, arguments, "").Concat(ValueLoss.Differences(arguments, input, "")).FirstOrDefault() is { } pointer
            ? $" The arguments differ from the step's input at '{Text.Bounded(pointer, 100)}'."
            : "";
    }

    /// <summary>Builds the failure for a decision that another effect consumed concurrently.</summary>
    public async Task<EffectFailure> TakenAsync(EffectIntent intent)
    {
        var now = await journal.AdmitAsync(intent, CancellationToken.None);
        return await DeniedAsync(intent, now.Refusal ?? $"Ballot {intent.Decision!.BallotId} was changed at this moment.");
    }

    private async Task<EffectFailure> DeniedAsync(EffectIntent intent, string detail)
    {
        detail = Text.Bounded(detail, 500);
        await journal.AppendAsync(journal.Record(JournalKind.Decision, intent) with { Code = ReasonCode.AdmissionDenied, Detail = detail });
        return failures.Of(intent, ReasonCode.AdmissionDenied, retryable: false, detail: detail);
    }
}
