using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>
/// Decides whether a trusted fact permits a call (decision 44). The history records each verdict, because a checkpoint skips the code that supplied a fact:
/// 1. a stopped call stays stopped, whatever a deployment does to its guard;
/// 2. a permitted call stays permitted while its guard is the same;
/// 3. a call that an earlier build has made is replayed, but its result supplies no facts unless it matches one now.
/// The history also records the limits of the facts that match, against which <see cref="AllowanceGate"/> sums the effects.
/// </summary>
internal sealed class FactGate(EffectSession session)
{
    private ILookup<(string Name, string ArgsHash), RequestState>? recordedStops;

    /// <summary>Returns the intent of a call by the agent's own code, which can ask a person or a quorum itself and then trust the result.</summary>
    /// <exception cref="EffectFailure">No fact permits the call.</exception>
    public EffectIntent Admit(EffectIntent intent) =>
        Judge(intent, intent.Tool.Name, intent.GivenArgs, canAsk: false, refusal: null) switch
        {
            { Reason: { } reason } => throw session.Failures.Of(intent, ReasonCode.AdmissionDenied, retryable: false, detail: reason),
            var verdict => verdict.ApplyTo(intent),
        };

    /// <param name="intent">The call.</param>
    /// <param name="name">The tool's name as its caller knows it.</param>
    /// <param name="arguments">The arguments that the function receives.</param>
    /// <param name="canAsk">Whether an operator can decide on the call.</param>
    /// <param name="refusal">Why the agent may not call the tool at all; null if it may.</param>
    /// <exception cref="PermanentFailure">The tool would supply facts for arguments that nothing guards.</exception>
    public FactVerdict Judge(EffectIntent intent, string name, JsonElement arguments, bool canAsk, string? refusal)
    {
        var (scheduler, required) = (session.Scheduler, intent.Tool.Requires);
        if (required is null && intent.Tool.Trusts.Count > 0 && (arguments.AsMembers().Any() || !IsObjectOrNull(arguments)))
        {
            throw session.Suspension.Raise(
                new PermanentFailure($"Effect tool '{name}': {FactRules.UnguardedSource}.", ReasonCode.ContractInvalid)
            );
        }

        var request = new Request(RequestKind.Value, FactVerdict.NameOfRequest(name), $"{intent.ArgsHash}/{required?.Fingerprint}");
        FactVerdict? fresh = null;
        RequestState taken;
        FactVerdict verdict;
        lock (scheduler.Gate)
        {
            var stop = RecordedStop(request, intent.ArgsHash);
            if (stop is null && required is null && refusal is null)
            {
                return FactVerdict.Matched;
            }

            taken = scheduler.Take(
                stop is null ? request : request with { Hash = stop.Hash },
                added => added with { Value = stop?.Value ?? $"{fresh = Decide(added.Branch)}" }
            );
            verdict = FactVerdict.Parse(taken.Request.Value!);
            if (session.Defaults.SumsGuardedAmounts && intent.IsKept && required is { PerCall: false })
            {
                verdict = verdict with { Amounts = AmountsOf(required, isMatched: verdict == FactVerdict.Matched) };
            }
        }

        // An execution that is unwinding records nothing.
        if (fresh is { Reason: not null } && taken.Number > 0)
        {
            Report(session.Settings, session.Journal, intent, name, fresh);
        }

        return verdict;

        GuardedAmounts? AmountsOf(RequiredFact guard, bool isMatched)
        {
            var elements = ElementRules.Of(intent.Tool, arguments);
            if (elements is null && guard.AtMost.Count == 0)
            {
                return null;
            }

            var limits = isMatched
                ? RecordedLimits(() =>
                    elements?.LimitsOf(session.Facts.Of(guard.Kind))
                    ?? AllowanceRules.LimitsOf(guard, arguments, session.Facts.Of(guard.Kind))
                )
                : null;
            var excess = FactRules.Excess(guard, elements?.Counted ?? [.. guard.AtMost.Keys.Order(StringComparer.Ordinal)]);
            var ifUsedUp = FactVerdict.Stop(JournalKind.UsedUp(excess), canAsk && guard.Otherwise == WithoutFact.Ask);
            return new(guard.Kind, elements?.Taken ?? AllowanceRules.TakenBy(guard, arguments), limits, name, ifUsedUp);
        }

        Share[][] RecordedLimits(Func<Share[][]> limits)
        {
            var recorded = scheduler.Take(
                request with
                {
                    Name = $"the limits of {name}",
                },
                added => added with { Value = JsonSerializer.Serialize(limits()) }
            );
            return JsonSerializer.Deserialize<Share[][]>(recorded.Request.Value!)!;
        }

        FactVerdict Decide(string? branch) =>
            (refusal ?? FactRules.Mismatch(required!, arguments, session.Facts.Of(required!.Kind))) is not { } reason ? FactVerdict.Matched
            : WasMade(intent, branch) ? FactVerdict.Made
            : FactVerdict.Stop(reason, asks: canAsk && refusal is null && required!.Otherwise == WithoutFact.Ask);
    }

    /// <summary>Counts a stopped call, and marks its run.</summary>
    public static void Report(SessionSettings settings, StepJournal journal, EffectIntent intent, string name, FactVerdict stop)
    {
        settings.Metrics.CallStopped(settings.AgentType, intent.Tool.Id, stop.Asks);
        journal.AddLater(
            journal.Decision(JournalKind.StoppedCallTool, JournalKind.StoppedCall(name, stop.Asks, stop.Reason!)) with
            {
                ArgsHash = intent.ArgsHash,
                Definition = DefinitionMarks.WithStoppedCall(settings.Definition),
            }
        );
    }

    private static bool IsObjectOrNull(JsonElement json) =>
        json.ValueKind is JsonValueKind.Object or JsonValueKind.Null or JsonValueKind.Undefined;

    /// <summary>Returns the verdict that has stopped this call in an earlier execution. The caller holds the scheduler's lock.</summary>
    private Request? RecordedStop(Request request, string argsHash)
    {
        var flow = session.Scheduler.Current;
        recordedStops ??= session
            .Scheduler.History.LoadedRequests.Where(state => FactVerdict.IsStop(state.Request))
            .ToLookup(state => (state.Request.Name, state.Request.Hash!.Split('/')[0]));
        return recordedStops[(request.Name, argsHash)]
            .FirstOrDefault(state =>
                flow.Scope.Replay.Matcher.IsUnmatched(state)
                && state.Request.Branch == flow.Scope.InFlow(flow, request).Branch
                && (state.Request.BranchOfToolCall is not null || state.Request.After == flow.After)
            )
            ?.Request;
    }

    /// <summary>A call that has certainly not acted, and would be made again, needs a fact like a new one.</summary>
    private bool WasMade(EffectIntent intent, string? branch) =>
        session.Policy.HasHistory
            ? session.BegunCalls(intent.Request, branch).Any(state => state.Completion is not null || MayHaveActed(state.Request.Key!))
            : MayHaveActed(intent.Key);

    private bool MayHaveActed(string key) =>
        session.Find(key) is { Status: not (EffectStatus.Failed or EffectStatus.Retryable or EffectStatus.NotDone) };
}
