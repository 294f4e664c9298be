using System.Text.Json;
using Coordination.Contracts;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>
/// The effects of one attempt. <see cref="EffectRules"/> decide what is done about one: a call (<see cref="EffectCalls"/>), the first result again, or finding out what became of
/// it (<see cref="EffectDoubts"/>). Safe for parallel effects of one agent.
/// </summary>
internal sealed class EffectSession
{
    private static readonly TimeSpan ModelTimeout = TimeSpan.FromMinutes(10);

    private readonly SessionSettings settings;
    private readonly StepJournal journal;
    private readonly EffectLedger ledger;
    private readonly EffectCalls calls;
    private readonly EffectDoubts doubts;
    private readonly CallsUnderWay underWay = new();
    private readonly ReplayGuard replay;

    public EffectSession(SessionSettings settings, IEffectJournal records)
    {
        this.settings = settings;
        journal = new StepJournal(settings, records);
        Suspension = new Suspension(settings.Time);
        Values = new TakenValues(journal, settings.Jitter, Suspension);
        Fallbacks = new Fallbacks(journal);
        Failures = new StepFailures(journal, Fallbacks);
        Swallowed = new SwallowedFailures(Failures);
        Models = new ModelSpending(settings, journal, Failures);
        Kept = new KeptValues(journal, Suspension);
        QuestionIds = new QuestionIds(journal);
        ledger = new EffectLedger(settings, journal, Values, Kept, QuestionIds, Fallbacks, Failures);
        calls = new EffectCalls(settings, journal, ledger, Failures, Suspension);
        doubts = new EffectDoubts(settings, journal, ledger, Suspension);
        replay = new ReplayGuard(settings, journal, ledger, Failures, Suspension);
        ModelKeys = new ModelKeys(ledger, (hash, ordinal) => KeyOf("model@1", [hash, $"{ordinal}"]));
    }

    public Suspension Suspension { get; }

    public SwallowedFailures Swallowed { get; }

    public Fallbacks Fallbacks { get; }

    public QuestionIds QuestionIds { get; }

    public ModelKeys ModelKeys { get; }

    public TakenValues Values { get; }

    public KeptValues Kept { get; }

    public StepFailures Failures { get; }

    public ModelSpending Models { get; }

    /// <summary>False for the very first try of a step: there is nothing to read.</summary>
    public bool MayHaveHistory { get; init; } = true;

    /// <inheritdoc cref="EffectLedger.HasDoubt"/>
    public bool HasDoubt => ledger.HasDoubt;

    /// <inheritdoc cref="ReplayGuard.Forgotten"/>
    public IReadOnlyList<string> Forgotten => replay.Forgotten;

    /// <inheritdoc cref="EffectLedger.Resumed"/>
    public IReadOnlyList<JournalRecord> Resumed => ledger.Resumed;

    /// <summary>What has become of an effect so far; null if the step has never called it.</summary>
    public EffectState? Find(string key) => ledger.Find(key);

    /// <inheritdoc cref="EffectLedger.ResumeAsync"/>
    public Task ResumeAsync(CancellationToken cancellationToken) => ledger.ResumeAsync(cancellationToken);

    /// <summary>Nothing of the attempt happens after its answer, and what the answer rests on is stored before it.</summary>
    public async Task EndAsync()
    {
        await underWay.DrainAsync();
        await FlushAsync();
    }

    /// <inheritdoc cref="StepJournal.FlushAsync"/>
    public Task FlushAsync() => journal.FlushAsync();

    /// <inheritdoc cref="StepRest.After"/>
    public Wait.Backoff? BackoffAfter(Exception error, AgentOptions options) => StepRest.After(error, options, settings, journal.Now);

    public EffectIntent Intent(EffectTool tool, object? args, DecisionToken? decision = null) =>
        EffectIntent.Of(tool.Under(settings.Order), args, settings.Tenant, settings.Order.RunId, StepOfKeys, decision);

    /// <summary>One effect, once.</summary>
    public Task<T> PerformAsync<T>(
        EffectIntent intent,
        Func<string, CancellationToken, Task<T>> call,
        Func<string, CancellationToken, Task<ProbeAnswer<T>>>? probe,
        CallNotes<T>? notes
    )
    {
        Values.Calling(intent.Key);
        return RequestAsync(intent, call, probe, notes);
    }

    private async Task<T> RequestAsync<T>(
        EffectIntent intent,
        Func<string, CancellationToken, Task<T>> call,
        Func<string, CancellationToken, Task<ProbeAnswer<T>>>? probe,
        CallNotes<T>? notes
    )
    {
        if (typeof(System.Runtime.CompilerServices.ITuple).IsAssignableFrom(typeof(T)))
        {
            throw new ArgumentException(
                $"Effect {intent.Tool.Id} returns a tuple, which JSON does not keep: return a record.",
                nameof(call)
            );
        }

        for (var outer = EffectScope.Current; outer is not null; outer = outer.Outer)
        {
            if (outer.Key == intent.Key)
            {
                throw new ArgumentException(
                    $"Effect {intent.Tool.Id} is asked for inside its own call: give what is done inside another tool, or a scope member of its own.",
                    nameof(intent)
                );
            }
        }

        Swallowed.ThrowIfEarlierInTurn();
        replay.Requested(intent.Key);
        // To its end even when the attempt is stopped: the call has the token, and how it ended must be recorded.
        Task<EffectState> CarryOut() => SuspendableAsync(() => CarryOutAsync(intent, call, probe, notes, settings.Stop));
        try
        {
            Fallbacks.ThrowIfTaken(intent, Failures);
            var state = await underWay.JoinAsync(intent, () => Suspension.Activity.TrackAsync(intent.Key, CarryOut));
            replay.Received(state);
            return await ResultOfAsync<T>(intent, state);
        }
        catch (EffectFailure failure) when (StepRest.PutOff(failure) is not null)
        {
            Swallowed.Note(failure);
            throw;
        }
    }

    /// <summary>Runs a call of the library and records a stop or a shutdown that ends it, so that the agent cannot take either for a failure.</summary>
    public async Task<T> SuspendableAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (Exception signal)
            when (signal is SuspendSignal { Wait: Wait.Paused }
                || (signal is OperationCanceledException && settings.StopCause() == StopCause.Shutdown)
            )
        {
            Suspension.Raise(signal);
            throw;
        }
    }

    private async Task<EffectState> CarryOutAsync<T>(
        EffectIntent intent,
        Func<string, CancellationToken, Task<T>> call,
        Func<string, CancellationToken, Task<ProbeAnswer<T>>>? probe,
        CallNotes<T>? notes,
        CancellationToken cancellationToken
    )
    {
        for (var found = true; ; found = false)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Suspension.ThrowIfRaised();
            var known = ledger.Find(intent.Key);
            switch (EffectRules.Next(known, intent, probe is not null, journal.Now))
            {
                case EffectMove.Replay:
                    if (found)
                    {
                        settings.Logger.EffectReplayed(intent.Tool.Id, intent.ScopeText);
                    }

                    Failures.Rely(known!);
                    return known!;
                case EffectMove.Conflict:
                    throw await ConflictAsync(intent, known!);
                case EffectMove.Refuse:
                    throw Failures.Again(intent, known!);
                case EffectMove.Park:
                    await doubts.ParkAsync<T>(intent, known!);
                    break;
                case EffectMove.Probe:
                    await doubts.ProbeAsync(intent, known!, probe!, cancellationToken);
                    break;
                default:
                    intent.Cancellation.ThrowIfCancellationRequested();
                    if (known is null)
                    {
                        await replay.AdmitAsync(intent, cancellationToken);
                    }

                    if (await calls.MakeAsync(intent, call, notes, cancellationToken) is { } made)
                    {
                        Failures.Rely(made);
                        return made;
                    }

                    break;
            }
        }
    }

    private async Task<T> ResultOfAsync<T>(EffectIntent intent, EffectState state)
    {
        var result = state.Elsewhere is { } reference ? await journal.ReadAsync(reference) : state.Result;
        if (result is null)
        {
            return typeof(T) == typeof(NoResult)
                ? default!
                : throw new PermanentFailure(
                    $"{intent.Tool.Id} was done, but {state.Detail ?? "its result was not kept"}. Return what is small and can be written as JSON, for example a reference.",
                    ReasonCode.ContractInvalid
                );
        }

        var json = JsonSerializer.Deserialize<JsonElement>(result);
        return typeof(T) == typeof(JsonElement) ? (T)(object)json
            : json.ValueKind == JsonValueKind.Null ? default!
            : AgentValue.TryRead<T>(json, $"effects.{intent.Tool.Name}", out var value, out var problem) ? value!
            : throw problem!;
    }

    private async Task<EffectFailure> ConflictAsync(EffectIntent intent, EffectState known)
    {
        var detail =
            $"The same effect was asked for with other arguments (hash {known.ArgsHash[..Math.Min(12, known.ArgsHash.Length)]} before, {intent.ArgsHash[..12]} now). "
            + "Two effects of one tool in one step differ in a member of its scope; an argument a model words anew does not belong into a second call.";
        await journal.AppendAsync(
            journal.Record(JournalKind.Decision, intent) with
            {
                Code = ReasonCode.IdempotencyConflict,
                Detail = $"before: {known.ArgsHash}",
            }
        );
        return Failures.Of(intent, ReasonCode.IdempotencyConflict, retryable: false, detail: detail);
    }

    /// <summary>Reads are told apart by all their arguments.</summary>
    public EffectIntent ReadIntent(EffectTool tool, object? args) => KeyedByArguments(Intent(tool, args), repetition: 0);

    /// <summary>The same intent under a key that covers all its arguments, and how often the caller has had the same read before.</summary>
    public EffectIntent KeyedByArguments(EffectIntent intent, int repetition) =>
        intent with
        {
            Key = KeyOf(
                (intent.IsKept ? "call:" : "read:") + intent.Tool.Id,
                repetition == 0 ? [intent.ArgsHash] : [intent.ArgsHash, $"{repetition}"]
            ),
        };

    /// <summary>Whether the journal keeps what models are asked.</summary>
    public bool KeepsPrompts => settings.KeepPrompts;

    /// <summary>The call of a model.</summary>
    /// <param name="key">From <see cref="ModelKeys"/>.</param>
    /// <param name="backend">What is called.</param>
    /// <param name="asked">The <see cref="ModelAddress"/>, and the prompt where it is kept.</param>
    public EffectIntent ModelIntent(ModelKey key, string backend, byte[] asked) =>
        // A model call may be repeated without harm, but not without cost; so it has an intent, and no row that keeps others away.
        new()
        {
            Tool = new EffectTool(StopPlaces.Models, EffectClass.Pure) { Backend = backend, Timeout = ModelTimeout }.Under(settings.Order),
            Args = asked,
            ArgsHash = key.PromptHash,
            Key = key.Value,
            IsKept = false,
        };

    private string KeyOf(string tool, ReadOnlySpan<string> scope) =>
        EffectKey.Of(settings.Tenant, settings.Order.RunId, StepOfKeys, tool, scope);

    // What is done to undo a step is another effect than the step's own.
    private string StepOfKeys =>
        (settings.Order.Compensating ? settings.Order.StepId + "~undo" : settings.Order.StepId)
        + (Failpoint.IsBroken(PlantedBugs.KeyWithAttempt) ? $"#{settings.Order.Attempt}" : "");
}
