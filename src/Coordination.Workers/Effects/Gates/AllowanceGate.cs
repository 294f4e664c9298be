using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>
/// Refuses an effect whose amount, together with those of earlier effects, exceeds every fact that matches it. The journal has the amounts of the
/// step, and <see cref="AllowanceStore"/> those of a <c>OncePer</c> period. An effect counts unless it has certainly not happened.
/// </summary>
internal sealed class AllowanceGate(SessionSettings settings, StepJournal journal, EffectLedger ledger, StepFailures failures) : ICallGate
{
    private readonly Lock gate = new();

    /// <summary>The calls that have passed this gate and not ended. The ledger may not have their intents yet.</summary>
    private readonly HashSet<string> admitted = new(StringComparer.Ordinal);

    /// <summary>The shares of the step's effects, by their keys.</summary>
    private Dictionary<string, Share[]> Shares =>
        field ??= ledger
            .Whole.Where(JournalKind.IsAmounts)
            .GroupBy(record => record.ArgsHash!)
            .ToDictionary(group => group.Key, group => JsonSerializer.Deserialize<Share[]>(group.Last().Args)!, StringComparer.Ordinal);

    public async ValueTask<GateVerdict> AdmitAsync(PlannedCall call, CancellationToken cancellationToken)
    {
        if (call.Intent is not { Amounts: { } amounts, Key: var key } intent)
        {
            return GateVerdict.Admitted;
        }

        // An effect that may have happened must find out its outcome.
        var limits = Counts(call.Known) ? null : amounts.Limits;
        IReadOnlyList<(string Key, Share Share)> ofPeriod = [];
        if (limits is not null && intent.Guard is not null)
        {
            ofPeriod = await journal.SharesAsync(amounts.AllowancesOfLimits);
            call.Counted = [.. ofPeriod.Select(one => one.Key).Append(key).Distinct()];
        }

        bool fits;
        lock (gate)
        {
            var ofStep = Shares
                .Where(effect => admitted.Contains(effect.Key) || Counts(ledger.Find(effect.Key)))
                .SelectMany(effect => effect.Value, (effect, share) => (effect.Key, Share: share));
            fits = limits is null || AllowanceRules.Fits(amounts.Taken, limits, [.. ofStep.Concat(ofPeriod).Where(one => one.Key != key)]);
            if (fits)
            {
                Shares[key] = amounts.Taken;
                admitted.Add(key);
            }
        }

        if (!fits)
        {
            FactGate.Report(settings, journal, intent, amounts.Caller, amounts.Stop);
            return new GateVerdict.Refuse(failures.Of(intent, ReasonCode.AdmissionDenied, retryable: false, detail: amounts.Stop.Reason));
        }

        // A buffered record could travel with a parallel commit, which the intent may overtake.
        await journal.AppendAsync(
            journal.Decision(JournalKind.AmountsTool, intent.Tool.Id) with
            {
                ArgsHash = key,
                Args = JsonSerializer.SerializeToUtf8Bytes(amounts.Taken),
            }
        );
        return new GateVerdict.Admit(_ =>
        {
            lock (gate)
            {
                admitted.Remove(key);
            }
        });
    }

    private static bool Counts(EffectState? effect) =>
        effect is not null && (effect.Status == EffectStatus.Succeeded || EffectRules.IsUncertain(effect));
}
