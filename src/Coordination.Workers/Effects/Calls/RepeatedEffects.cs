using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>
/// Decides what it means when the agent's own code requests one key again. An execution makes or skips every earlier request, so the counts need no record.
/// 1. After a certain failure, the call is made again under its key.
/// 2. After a success, the code may mean a loop or a retry. Only the effect's declaration can say which, because no key comes from a counter.
/// A child run is never started again, so its failure counts like a success.
/// Inside a function or a model's tool call, the earlier result stands, and the run is marked. A model's call with other arguments fails the step
/// instead, if its tool has no scope and the defaults require one.
/// </summary>
internal sealed class RepeatedEffects(EffectSession session)
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, int> requests = new(StringComparer.Ordinal);
    private readonly HashSet<(ScopeScheduler Scope, string Key)> received = [];

    /// <summary>The requests that checkpoints have skipped and that the code has not made again, by key or by a child run's name.</summary>
    private readonly Dictionary<(RequestKind, string), SkippedRequests> skipped = [];

    /// <summary>How the agent's language declares a loop and a retry.</summary>
    public (string Loop, string Retry) Options { get; set; } =
        ("set Key on its EffectTool, as in tool with { Key = month }", "set Once = true");

    /// <summary>How the agent's language declares the retry of a child run.</summary>
    public string RetryOfChild { get; set; } = "pass plan => plan.Once()";

    private static bool IsAgentCode => EffectScope.Current is null && ToolCall.CurrentId is null;

    /// <summary>Numbers a request of the agent's own code among those for its key.</summary>
    public EffectIntent Numbered(EffectIntent intent)
    {
        lock (gate)
        {
            return IsAgentCode ? intent with { Ordinal = requests[intent.Key] = requests.GetValueOrDefault(intent.Key) + 1 } : intent;
        }
    }

    /// <summary>Whether it matters if a request is a new one, or one that a checkpoint has skipped.</summary>
    public bool MayBeRepeat(EffectIntent intent) =>
        session.Defaults.DoubtsSkippedActs
        && intent.Ordinal > 0
        && (intent is { IsKept: true, Tool.IsUnscoped: true } || session.Find(intent.Key)?.Status == EffectStatus.Failed);

    /// <summary>The same for a child run.</summary>
    public bool MayBeRepeat(bool isOnce) => session.Defaults.DoubtsSkippedActs && IsAgentCode && !isOnce;

    /// <summary>Notes the requests that the agent's code has skipped to reach a checkpoint.</summary>
    public void Skip(IEnumerable<RequestState> states, int checkpoint)
    {
        lock (gate)
        {
            foreach (var state in states.Where(IsCounted))
            {
                var equal = skipped.GetOrAdd(NameOf(state.Request));
                equal.States.Add(state);
                equal.Checkpoint = Math.Max(equal.Checkpoint, checkpoint);
            }
        }

        // A changed path has left an excused request behind.
        static bool IsCounted(RequestState state) =>
            state is { Request: { IsKeyed: true, Scope: null, BranchOfToolCall: null }, ExcusedAfter: null };
    }

    /// <summary>Notes that the code has made a request. A skipped one that it makes again counts only once.</summary>
    public void Placed(Request request)
    {
        lock (gate)
        {
            skipped.GetValueOrDefault(NameOf(request))?.States.RemoveAll(state => state.Number == request.Number);
        }
    }

    /// <summary>Adds the equal requests that checkpoints have skipped to the number of a request.</summary>
    public EffectIntent AfterSkipped(EffectIntent intent, Request request)
    {
        lock (gate)
        {
            return intent.Ordinal > 0 && skipped.TryGetValue(NameOf(request), out var equal)
                ? intent with
                {
                    Ordinal = intent.Ordinal + equal.States.Count,
                }
                : intent;
        }
    }

    /// <summary>
    /// Whether a call that has certainly failed is made again: once for each further request, and a read also when its
    /// unknown error has retried the step.
    /// </summary>
    public bool MayCallAgain(EffectIntent intent, EffectState known) =>
        session is { Failures.CatchingHandles: true, Settings.Offline: null }
        && known.Status == EffectStatus.Failed
        && (
            intent.Ordinal > known.Repeats + 1
            || (known.LastAttempt < session.Settings.Command.Attempt && RecordedError.Read(known.Result) is { IsUnexplained: true })
        );

    /// <summary>Notes that a request has got an effect's result, and reports it if an earlier request of the same code has got that result too.</summary>
    /// <exception cref="PermanentFailure">The step's defaults refuse the repeat. The agent cannot handle this.</exception>
    public void Received(EffectIntent intent, PendingCall call)
    {
        if (RepeatOf(call, intent.Key, end => !end.Threw) is not { } isCertain)
        {
            return;
        }

        if (!intent.IsKept)
        {
            if (intent is { Ordinal: > 0, Tool.Once: false })
            {
                session.Warn(
                    $"The step has requested the read {intent.Tool.Id} again with equal arguments, and has got the earlier result. "
                        + "The defaults 0.7 make it again. If one call is enough, set Once = true on its EffectTool."
                );
            }

            return;
        }

        var repeat = $"The step has requested the effect {intent.Tool.Id} again with equal arguments, and it was not made again.";
        if (intent is { Ordinal: > 0, Tool.IsUnscoped: true })
        {
            Report(
                $"{repeat} {Remedy(intent, "If one call is enough, as in a retry, " + OptionsOf(intent).Retry)}",
                isCertain ? session.Defaults.RefusesRepeatedEffects : session.Defaults.DoubtsSkippedActs
            );
        }
        else if (intent is { Ordinal: 0, Tool.Once: false })
        {
            session.Warn($"{repeat} The caller, a model or the function of another call, has got the earlier result.");
        }
    }

    /// <summary>Notes that a request has got the end of a child run, and reports it as <see cref="Received"/> does.</summary>
    /// <exception cref="PermanentFailure">The step's defaults refuse the repeat. The agent cannot handle this.</exception>
    public void ReceivedChild(PendingCall call, bool isOnce)
    {
        var name = call.Request.Name;
        if (RepeatOf(call, $"child {name}", end => end.CancelledAfterMs is null) is null || isOnce)
        {
            return;
        }

        Report(
            $"The step has requested the child run '{name}' again, and it was not started again. "
                + "If each call is a run of its own, as in a loop or after a failure, give each its own name. "
                + $"If one run is enough, as in a retry, {RetryOfChild}.",
            session.Defaults.RefusesRepeatedChildRuns && IsAgentCode
        );
    }

    /// <summary>Returns the remedy for a request whose key belongs to other arguments.</summary>
    /// <exception cref="PermanentFailure">The step's defaults refuse the request. The agent cannot handle this.</exception>
    public string Conflict(EffectIntent intent)
    {
        var problem = $"The step has requested the effect {intent.Tool.Id} again with other arguments, and it was not made.";
        var remedy = Remedy(intent, $"If one call is enough, as in a retry, pass equal arguments and {OptionsOf(intent).Retry}");
        if (intent.Ordinal > 0 && session.Defaults.RefusesRepeatedEffects)
        {
            Report($"{problem} {remedy}", refuses: true);
        }
        else if (intent is { Ordinal: 0, Tool.IsUnscoped: true } && session.Defaults.RequiresToolScopes && EffectScope.Current is null)
        {
            Report(
                $"{problem} Give its tool a scope: the arguments that identify its effect. If one effect per step is right, {OptionsOf(intent).Retry}.",
                session.Defaults.RefusesRepeatedEffects
            );
        }
        else if (intent.Ordinal == 0)
        {
            session.Warn($"{problem} The caller, a model or the function of another call, was told so.");
        }

        return intent.Ordinal > 0
            ? remedy
            : "Two effects of one tool in one step differ in a member of its scope; an argument a model words anew does not belong into a second call.";
    }

    private (string Loop, string Retry) OptionsOf(EffectIntent intent) => intent.Tool.RepeatOptions ?? Options;

    private string Remedy(EffectIntent intent, string retry)
    {
        var loop = intent.Tool is { Key: not null, RepeatOptions: null } ? "give each call a different key" : OptionsOf(intent).Loop;
        return $"If each call is an effect of its own, as in a loop, {loop}. {retry}.";
    }

    private static (RequestKind, string) NameOf(Request request) => (request.Kind, request.Key ?? request.Name);

    /// <summary>
    /// Returns null unless a live call repeats a result, and otherwise whether that is certain. A flow that has made no recorded request since its
    /// checkpoint may still be in the code before the skipped part.
    /// </summary>
    private bool? RepeatOf(PendingCall call, string key, Func<Completion, bool> isResult)
    {
        var scope = session.Scheduler.Current.Scope;
        int checkpoint;
        lock (gate)
        {
            var isFirst = received.Add((scope, key));
            if (call.Recorded is not null || !isFirst)
            {
                return call.Recorded is null ? true : null;
            }

            var equal = IsAgentCode ? skipped.GetValueOrDefault(NameOf(call.Request)) : null;
            if (equal?.States.Exists(state => state.Completion is { } end && isResult(end)) is not true)
            {
                return null;
            }

            checkpoint = equal.Checkpoint;
        }

        lock (session.Scheduler.Gate)
        {
            var matcher = scope.Replay.Matcher;
            return matcher.Recorded.Any(state => state.Number > checkpoint && !matcher.IsUnmatched(state));
        }
    }

    private void Report(string problem, bool refuses)
    {
        if (refuses)
        {
            throw session.Suspension.Raise(new PermanentFailure(problem, ReasonCode.IdempotencyConflict));
        }

        session.Warn(problem);
    }

    private sealed class SkippedRequests
    {
        public List<RequestState> States { get; } = [];

        /// <summary>The number of the last checkpoint that has skipped one.</summary>
        public int Checkpoint { get; set; }
    }
}
