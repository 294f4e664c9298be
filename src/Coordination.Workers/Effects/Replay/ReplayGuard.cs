using System.Text;
using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>
/// Notices that a resumed step has left its recorded path. If the prompt has changed, usually because it contains a clock, the model is asked again and
/// may want the same refund with another amount. That is a new key, so only a person can tell it from a second refund.
/// </summary>
internal sealed class ReplayGuard(
    SessionSettings settings,
    StepJournal journal,
    EffectLedger ledger,
    StepFailures failures,
    Suspension suspension
)
{
    public const string QuestionPrefix = "diverged:";
    public const int MaxListed = 20;

    private const int MaxShownArgs = 1_200;
    private const int KeyPrefix = 20;

    /// <summary>A parallel branch that is about to replay its own effect of the tool gets this long to do so.</summary>
    private static readonly TimeSpan ForOtherBranches = TimeSpan.FromMilliseconds(300);

    private readonly Lock gate = new();
    private readonly HashSet<string> requested = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> refusals = new(StringComparer.Ordinal);
    private readonly HashSet<string> received = new(StringComparer.Ordinal);

    /// <summary>The attempt and epoch that asked for the newest model answer which this attempt has received.</summary>
    private (int Attempt, long Epoch) newestAnswer;

    /// <summary>Effects that the step made earlier and that this attempt has not requested, because the agent took another path.</summary>
    public IReadOnlyList<EffectState> Forgotten =>
        Unrequested(journal.Policy.LeftOutEffects(), effect => effect.Status is EffectStatus.Succeeded or EffectStatus.Accepted);

    public void Requested(string key)
    {
        lock (gate)
        {
            requested.Add(key);
        }
    }

    public bool WasRequested(string key)
    {
        lock (gate)
        {
            return requested.Contains(key);
        }
    }

    public void Received(EffectState state)
    {
        lock (gate)
        {
            received.Add(state.Key);
            if (state.Class == EffectClass.Pure && JournalKind.IsModelCall(state.Tool) && state.CalledBy.CompareTo(newestAnswer) > 0)
            {
                newestAnswer = state.CalledBy;
            }
        }
    }

    /// <summary>Lets the first call of an effect begin, unless it may repeat an earlier effect of its tool under a new key.</summary>
    /// <exception cref="InputRequiredException">A person has to decide.</exception>
    /// <exception cref="EffectFailure">A person has refused it.</exception>
    /// <exception cref="PermanentFailure">No person can be asked.</exception>
    public async Task AdmitAsync(EffectIntent intent, CancellationToken cancellationToken)
    {
        if (intent.Tool.Class == EffectClass.Pure || Undecided(intent).Count == 0)
        {
            return;
        }

        await Task.Delay(ForOtherBranches, settings.Time, cancellationToken);
        suspension.ThrowIfRaised();
        if (Undecided(intent) is not [var first, ..] earlier)
        {
            return;
        }

        if (IsRefused(earlier, intent))
        {
            const string Refused =
                "A person refused a further call of this tool, because the step has already made one. The earlier call stands.";
            await journal.AppendAsync(
                journal.Record(JournalKind.Decision, intent) with
                {
                    Code = ReasonCode.IdempotencyConflict,
                    Detail = Refused,
                }
            );
            throw failures.Of(intent, ReasonCode.IdempotencyConflict, retryable: false, detail: Refused);
        }

        var cause =
            $"The step resumed and its model gave a new answer, usually because the prompt contains a clock or a random value. It now wants a new call of {intent.Tool.Id} and has not repeated its request for the earlier one.";
        throw suspension.Raise<Exception>(
            settings.Command is ExecuteCommand
                ? new InputRequiredException(
                    PrefixOf(earlier) + intent.Key[..KeyPrefix],
                    Question(cause, earlier, intent),
                    AgentJson.SchemaOf<bool>(),
                    openFor: null
                )
                : new PermanentFailure(
                    $"{cause} A vote or a compensation cannot ask a person. Earlier call: {first.Key}.",
                    ReasonCode.IdempotencyConflict
                )
        );
    }

    /// <summary>
    /// The earlier effects of the tool that may have happened, that are older than a model answer on which this attempt acts, and that no person has
    /// told apart from this attempt's effects. Comparing ages also covers a worker that died between the fresh answer and the question.
    /// </summary>
    private IReadOnlyList<EffectState> Undecided(EffectIntent intent)
    {
        var excused = journal.Policy.GuardedEffects();
        if (excused is { Count: 0 })
        {
            return [];
        }

        lock (gate)
        {
            var earlier = Unrequested(
                excused,
                effect =>
                    effect.CalledBy.CompareTo(newestAnswer) < 0
                    && effect.Status is not (EffectStatus.Failed or EffectStatus.Retryable or EffectStatus.NotDone)
                    && JournalKind.NameOfTool(effect.Tool) == JournalKind.NameOfTool(intent.Tool.Id)
            );
            return earlier.Count == 0 || IsAllowed(earlier, intent) ? [] : earlier;
        }
    }

    /// <summary>
    /// A person has seen exactly these earlier effects and allowed this new one. An allowance also covers the new effects that follow it, as when a step
    /// skips finished work by a checkpoint, unless the person has refused one.
    /// </summary>
    private bool IsAllowed(IReadOnlyList<EffectState> earlier, EffectIntent intent) =>
        Answers(earlier).Contains((intent.Key[..KeyPrefix], true))
        || (Answers(earlier).All(answer => answer.Allowed) && Answers(earlier).Any(answer => IsRequested(answer.NewKey)));

    /// <summary>
    /// Each refusal covers one call of an attempt: the refused call or, if the model has changed the arguments again, its replacement. Otherwise
    /// the worker would ask the person again after every replay.
    /// </summary>
    private bool IsRefused(IReadOnlyList<EffectState> earlier, EffectIntent intent)
    {
        lock (gate)
        {
            var refused = Answers(earlier).Where(answer => !answer.Allowed).Select(answer => answer.NewKey).ToList();
            return refused.Contains(intent.Key[..KeyPrefix])
                || refusals.ContainsValue(intent.Key)
                || refused.Exists(key => !IsRequested(key) && refusals.TryAdd(key, intent.Key));
        }
    }

    private bool IsRequested(string keyPrefix) => requested.Any(key => key.StartsWith(keyPrefix, StringComparison.Ordinal));

    /// <summary>Returns people's answers about new effects in addition to these earlier ones.</summary>
    private IEnumerable<(string NewKey, bool Allowed)> Answers(IReadOnlyList<EffectState> earlier)
    {
        var prefix = PrefixOf(earlier);
        return settings
            .Answers.Where(answer => answer.Key.StartsWith(prefix, StringComparison.Ordinal))
            .Where(answer => answer.Value.ValueKind is JsonValueKind.True or JsonValueKind.False)
            .Select(answer => (answer.Key[prefix.Length..], answer.Value.GetBoolean()));
    }

    private static string PrefixOf(IReadOnlyList<EffectState> earlier) =>
        $"{QuestionPrefix}{Digest.Of(string.Concat(earlier.Select(effect => effect.Key).Order(StringComparer.Ordinal)))}:";

    /// <summary>In a step with a history, only the effects that it has excused can have been left out.</summary>
    private IReadOnlyList<EffectState> Unrequested(HashSet<string>? excused, Func<EffectState, bool> condition)
    {
        lock (gate)
        {
            // A step without a history drops nothing, and neither does any step drop an excused effect.
            return ledger.LoadedWhere(effect =>
                effect.Class != EffectClass.Pure
                && !requested.Contains(effect.Key)
                && excused?.Contains(effect.Key) is not false
                && condition(effect)
                && !received.Any(outer => NestedEffects.IsInside(effect, outer))
            );
        }
    }

    private string Question(string cause, IReadOnlyList<EffectState> earlier, EffectIntent intent)
    {
        var calls = earlier
            .Take(MaxListed)
            .Select(effect =>
                $"Earlier call ({(effect.Status == EffectStatus.Succeeded ? "done" : "perhaps done")} at {effect.CalledAt:u}): {Shown(effect.Args)}"
            );
        var more = earlier.Count > MaxListed ? $"\nThe journal has {earlier.Count - MaxListed} more earlier calls." : "";
        return $"May the step call {intent.Tool.Id} again? {cause}\nNew call: {Shown(intent.Args)}\n{string.Join("\n", calls)}{more}\n"
            + $"Answer true to make the new call as well, or false to refuse it. {settings.BuildNote}If a deployment has changed the prompt, you can roll it back and then answer false.";
    }

    private static string Shown(byte[]? args) =>
        args is null ? "(its arguments were too large to keep)" : Text.Bounded(Encoding.UTF8.GetString(args), MaxShownArgs);
}
