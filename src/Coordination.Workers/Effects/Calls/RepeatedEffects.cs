using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>
/// Decides what it means when the agent's own code requests one key again. Every execution makes the same requests, so the counts need no record.
/// 1. After a certain failure, the call is made again under its key.
/// 2. After a success, the code may mean a loop or a retry. Only the effect's declaration can say which, because no key comes from a counter.
/// Inside a function or a model's tool call, the earlier result stands, and the run is marked. A model's call with other arguments fails the step
/// instead, if its tool has no scope and the defaults require one.
/// </summary>
internal sealed class RepeatedEffects(EffectSession session)
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, int> requests = new(StringComparer.Ordinal);
    private readonly HashSet<(ScopeScheduler Scope, string Key)> received = [];

    /// <summary>How the agent's language declares a loop and a retry.</summary>
    public (string Loop, string Retry) Options { get; set; } =
        ("set Key on its EffectTool, as in tool with { Key = month }", "set Once = true");

    private static bool IsAgentCode => EffectScope.Current is null && ToolCall.CurrentId is null;

    /// <summary>Numbers a request of the agent's own code among those for its key.</summary>
    public EffectIntent Numbered(EffectIntent intent)
    {
        lock (gate)
        {
            return IsAgentCode ? intent with { Ordinal = requests[intent.Key] = requests.GetValueOrDefault(intent.Key) + 1 } : intent;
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
        lock (gate)
        {
            if (received.Add((session.Scheduler.Current.Scope, intent.Key)) || call.Recorded is not null)
            {
                return;
            }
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
            Report($"{repeat} {Remedy("If one call is enough, as in a retry, " + Options.Retry)}");
        }
        else if (intent is { Ordinal: 0, Tool.Once: false })
        {
            session.Warn($"{repeat} The caller, a model or the function of another call, has got the earlier result.");
        }
    }

    /// <summary>Returns the remedy for a request whose key belongs to other arguments.</summary>
    /// <exception cref="PermanentFailure">The step's defaults refuse the request. The agent cannot handle this.</exception>
    public string Conflict(EffectIntent intent)
    {
        var problem = $"The step has requested the effect {intent.Tool.Id} again with other arguments, and it was not made.";
        var remedy = Remedy($"If one call is enough, as in a retry, pass equal arguments and {Options.Retry}");
        if (intent.Ordinal > 0 && session.Defaults.RefusesRepeatedEffects)
        {
            Report($"{problem} {remedy}");
        }
        else if (intent is { Ordinal: 0, Tool.IsUnscoped: true } && session.Defaults.RequiresToolScopes && EffectScope.Current is null)
        {
            Report(
                $"{problem} Give its tool a scope: the arguments that identify its effect. If one effect per step is right, {Options.Retry}."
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

    private string Remedy(string retry) => $"If each call is an effect of its own, as in a loop, {Options.Loop}. {retry}.";

    private void Report(string problem)
    {
        if (session.Defaults.RefusesRepeatedEffects)
        {
            throw session.Suspension.Raise(new PermanentFailure(problem, ReasonCode.IdempotencyConflict));
        }

        session.Warn(problem);
    }
}
