using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>
/// The effects of one attempt. <see cref="EffectRules"/> chooses the action for each: a call (<see cref="EffectCalls"/>), a replay of the recorded
/// result, or the resolution of an unknown outcome (<see cref="EffectDoubts"/>). An agent may use it for parallel effects.
/// </summary>
internal sealed partial class EffectSession
{
    private static readonly TimeSpan ModelTimeout = TimeSpan.FromMinutes(10);

    private readonly SessionSettings settings;
    private TypedAnswerForm? typedAnswers;
    private readonly StepJournal journal;
    private readonly EffectLedger ledger;
    private readonly EffectCalls calls;
    private readonly EffectDoubts doubts;
    private readonly CallsInFlight underWay = new();
    private readonly ReplayGuard replay;
    private readonly CallResults results;

    public EffectSession(SessionSettings settings, IEffectJournal records)
    {
        this.settings = settings;
        ResponseWatch.Begin();
        DatabaseWatch.Begin();
        journal = new StepJournal(settings, records);
        Suspension = new Suspension(settings.Time);
        Values = new TakenValues(journal, settings.Jitter);
        Mailbox = new Mailbox(settings, journal, Suspension);
        Failures = new StepFailures(journal) { RequiresDeclarations = settings.Command.Compensating };
        Repeated = new RepeatedEffects(this);
        Children = new UnsettledChildren(this);
        Unrecorded = new UnrecordedWork(this);
        Swallowed = new SwallowedFailures(Failures);
        CutOffLoops = new CutOffLoops(Failures);
        Models = new ModelSpending(settings, journal, Failures);
        ledger = new EffectLedger(settings, journal, Failures, Suspension);
        ModelKeys = new ModelKeys(ledger, (hash, ordinal) => KeyOf(JournalKind.ModelTool, [hash, $"{ordinal}"]))
        {
            IsOffline = settings.Offline is not null || settings.InPlaceOfCall is not null,
        };
        results = new CallResults(journal);
        calls = new EffectCalls(settings, journal, ledger, ModelKeys, Failures, Suspension, results, Warn, WasRequested);
        doubts = new EffectDoubts(settings, journal, ledger, Suspension);
        replay = new ReplayGuard(settings, journal, ledger, Failures, Suspension);
        Facts = new StepFacts(this);
        FactGate = new FactGate(this);
        Reversals = new RepeatedReversals(settings, journal, ledger);
        Continued = settings.Command is ExecuteCommand { Continuation.AfterAttempt: > 0 and var after }
            ? new ContinuedStep(after, journal, ledger, doubts)
            : null;
    }

    public SessionSettings Settings => settings;

    public StepJournal Journal => journal;

    /// <summary>The defaults under which the step began.</summary>
    public ReleaseDefaults Defaults => journal.Defaults;

    public Suspension Suspension { get; }

    public SwallowedFailures Swallowed { get; }

    public CutOffLoops CutOffLoops { get; }

    public RepeatedReversals Reversals { get; }

    /// <summary>Null unless the step began in a run that this one continues.</summary>
    public ContinuedStep? Continued { get; }

    public RepeatedEffects Repeated { get; }

    public UnsettledChildren Children { get; }

    public UnrecordedWork Unrecorded { get; }

    public StepFacts Facts { get; }

    public FactGate FactGate { get; }

    /// <summary>The scheduler's lock guards it.</summary>
    public RepeatedCalls RepeatedCalls => field ??= new RepeatedCalls(this, Scheduler.History);

    /// <summary>Whether the agent's code runs in a gateway's program.</summary>
    public bool IsRemote { get; set; }

    /// <summary>The <see cref="Wait.Answer.Rank"/> of the questions that are asked from now on. Only the gateway raises it.</summary>
    public int QuestionRank { get; set; }

    public ModelKeys ModelKeys { get; }

    public LoopState Loops => LazyInitializer.EnsureInitialized(ref field!, () => new LoopState(this).Load());

    public RecordedNotes Notes => ledger.Notes;

    public Conversations Conversations => LazyInitializer.EnsureInitialized(ref field!);

    /// <summary>Whether the agent can take only one call that needs approval from an answer, as those of a hosted workflow do.</summary>
    public bool TakesOneApproval { get; set; }

    public TypedAnswerForm TypedAnswers => typedAnswers ??= TypedAnswerForms.Of(this);

    public Guid RunId => settings.Command.RunId;

    public bool IsVote => settings.Command is VoteCommand;

    public TakenValues Values { get; }

    public Checkpoints Kept { get; private set; } = null!;

    public StepFailures Failures { get; }

    public ModelSpending Models { get; }

    /// <summary>False for the first execution of a step, which has started no child run yet.</summary>
    public bool MayHaveHistory { get; init; } = true;

    /// <inheritdoc cref="EffectCalls.Finished"/>
    public Task EffectsFinished => calls.Finished;

    /// <inheritdoc cref="EffectLedger.HasProgressed"/>
    public bool HasProgressed => ledger.HasProgressed;

    /// <inheritdoc cref="EffectLedger.ProgressAttempt"/>
    public int? ProgressAttempt => ledger.ProgressAttempt;

    /// <inheritdoc cref="EffectLedger.HasDoubt"/>
    public bool HasDoubt => ledger.HasDoubt;

    /// <summary>The effects and messages of earlier attempts that this attempt has left out.</summary>
    public IReadOnlyList<string> Forgotten =>
        [.. replay.Forgotten.Select(effect => $"{effect.Tool} ({effect.Key})").Concat(ForgottenMessages).Take(ReplayGuard.MaxListed)];

    /// <inheritdoc cref="EffectLedger.Resumed"/>
    public IReadOnlyList<JournalRecord> Resumed => ledger.Resumed;

    /// <summary>Returns an effect's current state; null if the step has never called it.</summary>
    public EffectState? Find(string key) => ledger.Find(key);

    /// <summary>Whether each request for the tool that no model has made is a call of its own.</summary>
    public bool Repeats(EffectTool tool) => tool.Class == EffectClass.Pure && (Defaults.RepeatsReads ? !tool.Once : IsRemote);

    /// <summary>Whether this attempt has requested the effect.</summary>
    public bool WasRequested(string key) => replay.WasRequested(key);

    /// <inheritdoc cref="EffectLedger.ResumeAsync"/>
    public async Task ResumeAsync(CancellationToken cancellationToken)
    {
        await LoadJournalAsync(cancellationToken);
        Failures.Restore(Resumed, Find);
        StartHistory();
        Suspension.CancelsCode = () => Defaults.CancelsAtSuspension && settings.HasSlot && !IsRemote && Flow.Current?.Call is null;
        journal.Shown = new ShownValues(journal, Resumed);
        ledger.NoteCleanUpOfEarlierEffects();
        await Kept.PreloadAsync();
    }

    /// <summary>Waits for calls in flight and flushes the journal, so that nothing happens after the reply and all that it depends on is stored.</summary>
    public async Task EndAsync()
    {
        await underWay.DrainAsync();
        // An attempt can be abandoned before its journal has been read.
        journal.Shown?.End();
        await FlushAsync();
    }

    /// <inheritdoc cref="StepJournal.FlushAsync"/>
    public Task FlushAsync() => journal.FlushAsync();

    /// <summary>Reports a problem that a correct program can also cause: it logs a warning and marks the run with the journal's next commit.</summary>
    /// <param name="problem">The cause and the remedy. It reaches the log, so it names members and tools, and has no values.</param>
    /// <exception cref="PermanentFailure">The program has strict checks.</exception>
    public void WarnOrRefuse(CheckProblem problem)
    {
        if (problem.IsRefused(journal.HasStrictChecks, Defaults))
        {
            var refusal = new PermanentFailure(problem.Text, ReasonCode.ContractInvalid);
            // An agent that caught the refusal of a value would take a path that it never takes without Coordination.
            var endsStep =
                problem.Loss is not null && Defaults.RefusesHiddenState && EffectScope.Current is null && Scheduler.Current.Call is null;
            throw endsStep ? Suspension.Raise(refusal) : EffectScope.Nested(refusal);
        }

        Warn(problem.Text);
    }

    /// <summary>Reports a problem once in this execution, as <see cref="WarnOrRefuse"/> does without strict checks.</summary>
    public void Warn(string problem)
    {
        lock (Scheduler.Gate)
        {
            if (!divergences.Add(problem))
            {
                return;
            }
        }

        settings.Logger.CheckFailed(problem);
        var warning = journal.Decision(JournalKind.WarningTool, problem);
        if (!Resumed.Any(record => (record.Tool, record.Detail) == (warning.Tool, warning.Detail)))
        {
            journal.AddLater(warning);
        }
    }

    /// <inheritdoc cref="StepBackoff.After"/>
    public Wait.Timed? BackoffAfter(Exception error, AgentOptions options) => StepBackoff.After(error, options, settings, journal.Now);

    public DecisionGate Decisions => calls.Decisions;

    /// <summary>Marks the step as degraded, because a fallback has answered instead of the given backend.</summary>
    public void FellBack(string? backend, string lacking, string? cause, bool isFresh)
    {
        Failures.Degraded(lacking, cause);
        if (isFresh)
        {
            settings.Backends?.Metrics.FellBack(backend ?? "unnamed", settings.AgentType);
        }
    }

    /// <summary>The signal that replays the step when a failed call may be retried, so that the agent forgets the parts that it has seen.</summary>
    public SuspendSignal ReplayAfterFailure(string key) =>
        new(new Wait.Backoff(Find(key)?.RetryAt ?? journal.Now, Find(key)?.Detail ?? "A streamed call failed."));

    public SuspendSignal ReplayNow(string cause) => new(new Wait.Backoff(journal.Now, cause));

    /// <param name="tool">The declaration.</param>
    /// <param name="args">The arguments.</param>
    /// <param name="decision">The decision that should allow the effect.</param>
    /// <param name="identity">The arguments without the members that have their defaults, if only the caller knows those.</param>
    public EffectIntent Intent(EffectTool tool, object? args, DecisionToken? decision = null, object? identity = null)
    {
        var intent = IntentOf(args);
        CallArguments.Check(this, intent, args);
        return CallArguments.RecordedUnsorted(this, intent, args) is var (recorded, hash)
            ? IntentOf(recorded) with
            {
                RequestHash = hash,
            }
            : Policy.AsRecorded(intent, args, IntentOf);

        EffectIntent IntentOf(object? value) =>
            ledger.AsRecorded(
                EffectIntent.Of(
                    tool.Under(settings.Command),
                    value,
                    settings.Tenant,
                    settings.Command.RunIdOfKeys,
                    StepOfKeys,
                    decision,
                    Defaults.SortsSets
                ) with
                {
                    RequestHash =
                        ArgumentHash.Of(identity ?? value, Defaults.SortsSets) + (tool.Key is null ? "" : $"@{Digest.Of(tool.Key)}"),
                }
            );
    }

    /// <summary>Performs an effect, or replays its recorded result.</summary>
    public Task<T> PerformAsync<T>(
        EffectIntent intent,
        Func<string, CancellationToken, Task<T>> call,
        Func<string, CancellationToken, Task<ProbeAnswer<T>>>? probe,
        CallNotes<T>? notes
    )
    {
        Policy.Calling(intent.Key);
        try
        {
            intent = FactGate.Admit(intent);
        }
        catch (EffectFailure refused)
        {
            return Task.FromException<T>(refused);
        }

        if (Defaults.RepeatsReads && Repeats(intent.Tool))
        {
            return ReadAsync(intent, call, notes);
        }

        intent = Repeated.Numbered(intent);
        return ScheduleAsync(
            intent.Request with
            {
                IsKeyed = true,
                MayBeRepeat = Repeated.MayBeRepeat(intent),
            },
            added => added with { Key = intent.Key, Value = intent.ArgsHash },
            async pending =>
            {
                var numbered = Repeated.AfterSkipped(intent, pending.Request);
                var result = await RequestAsync(AsRequested(numbered, pending.Request), call, probe, notes);
                Repeated.Received(intent, pending);
                return result;
            },
            Repeated.Placed,
            CancellationToken.None
        );
    }

    /// <summary>Makes a read under a key of its own, so that an equal one sees what has changed meanwhile.</summary>
    public Task<T> ReadAsync<T>(EffectIntent first, Func<string, CancellationToken, Task<T>> call, CallNotes<T>? notes) =>
        ScheduleAsync(
            first.Request,
            added => RepeatedCalls.Allocate(added, first, call: null, isApprovedAgain: false, isUndeclared: false),
            pending => RequestAsync(AsRequested(first, pending.Request), call, probe: null, notes),
            CancellationToken.None
        );

    /// <summary>Like <see cref="PerformAsync"/>, for a caller that has scheduled the request itself.</summary>
    public async Task<T> RequestAsync<T>(
        EffectIntent intent,
        Func<string, CancellationToken, Task<T>> call,
        Func<string, CancellationToken, Task<ProbeAnswer<T>>>? probe,
        CallNotes<T>? notes
    )
    {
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

        Swallowed.ThrowIfEarlierInIteration();
        replay.Requested(intent.Key);
        // Runs to its end even if the attempt is cancelled: the call gets the token, and its outcome must be recorded.
        Task<EffectState> Execute() =>
            SuspendableAsync(() => WithholdAsync(intent, ExecuteAsync(intent, Watched(intent, call), probe, notes, settings.Stop)));
        try
        {
            Policy.ThrowIfFallenBack(intent);
            var state = await underWay.JoinAsync(intent, Execute);
            replay.Received(state);
            var result = await results.OfAsync<T>(intent, state);
            if (intent.SuppliesFacts)
            {
                Facts.Derive(intent.Tool, result);
            }

            return result;
        }
        catch (EffectFailure failure) when (StepBackoff.BackoffIn(failure) is not null)
        {
            Swallowed.Note(failure);
            throw;
        }
        catch (PermanentFailure unreadable)
            when (Failures.CatchingHandles && (intent.IsKept || results.EndsStep<T>(unreadable)) && Scheduler.Current.Call?.Recorded is null
            )
        {
            // The call has succeeded, so the agent must not fall back as if it had failed.
            throw Suspension.Raise(unreadable);
        }
    }

    private Func<string, CancellationToken, Task<T>> Watched<T>(EffectIntent intent, Func<string, CancellationToken, Task<T>> call) =>
        IsRemote ? call : (key, token) => Unrecorded.Entities.WatchAsync(intent.Tool.Id, call, key, token);

    private async Task<EffectState> ExecuteAsync<T>(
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
            if (
                settings.Offline is null
                && (Continued?.Reopen(intent) ?? Reversals.Reopen(intent, ledger.Find(intent.Key))) is { } reopening
            )
            {
                await ledger.SettleAsync(intent, reopening);
            }

            var known = ledger.Find(intent.Key);
            var move = EffectRules.Next(known, intent, probe is not null, journal.Now, RetriedUntil(intent));
            move =
                move == EffectMove.Refuse && found && Repeated.MayCallAgain(intent, known!) && doubts.AllowsRepeat(intent, known!)
                    ? EffectMove.Call
                    : move;
            await (settings.Offline?.AdmitAsync(intent, known, move) ?? Task.CompletedTask);
            switch (move)
            {
                case EffectMove.Replay when Continued is not null && settings.Offline is null && EffectDoubts.LacksResult<T>(known!):
                    await doubts.AskForResultAsync<T>(intent, known!);
                    break;
                case EffectMove.Replay:
                    if (found)
                    {
                        settings.Logger.EffectReplayed(intent.Tool.Id, settings.LoggedScopeOf(intent));
                        CallSpan.Replayed(intent, settings);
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
                case EffectMove.Probe when settings.InPlaceOfCall is { } instead:
                    throw instead(intent);
                case EffectMove.Probe:
                    await doubts.ProbeAsync(intent, known!, probe!, cancellationToken);
                    break;
                default:
                    intent.Cancellation.ThrowIfCancellationRequested();
                    if (known is null)
                    {
                        await replay.AdmitAsync(intent, cancellationToken);
                        RequireUndoOf(intent);
                    }

                    if (settings.InPlaceOfCall is { } refuse)
                    {
                        throw refuse(intent);
                    }

                    if (await calls.MakeAsync(intent, call, notes, cancellationToken) is { } made)
                    {
                        Failures.Rely(made);
                        return made;
                    }

                    if (intent.IsKept && Find(intent.Key) is { Status: EffectStatus.Retryable or EffectStatus.NotDone })
                    {
                        Unrecorded.BeforeRetry(intent);
                    }

                    LeaveEntitiesBehind(intent);
                    if (intent.HasPartialResult?.Invoke() is true)
                    {
                        throw ReplayAfterFailure(intent.Key);
                    }

                    break;
            }
        }
    }

    private DateTimeOffset? RetriedUntil(EffectIntent intent) =>
        OutageRules.RetriedUntil(intent.Tool, Find(intent.Key), settings, Defaults);

    private async Task<EffectFailure> ConflictAsync(EffectIntent intent, EffectState known)
    {
        await journal.AppendAsync(
            journal.Record(JournalKind.Decision, intent) with
            {
                Code = ReasonCode.IdempotencyConflict,
                Detail = $"before: {known.ArgsHash}",
            }
        );
        var detail =
            $"The same effect was asked for with other arguments (hash {known.ArgsHash[..Math.Min(12, known.ArgsHash.Length)]} before, {intent.ArgsHash[..12]} now). "
            + Repeated.Conflict(intent);
        return Failures.Of(intent, ReasonCode.IdempotencyConflict, retryable: false, detail: detail);
    }

    /// <summary>Builds the intent of a read, whose key covers all its arguments.</summary>
    public EffectIntent ReadIntent(EffectTool tool, object? args, object? identity = null) =>
        KeyedByArguments(Intent(tool, args, identity: identity), repetition: 0);

    /// <summary>Returns the intent with a key that covers all its arguments and the number of earlier identical calls.</summary>
    public EffectIntent KeyedByArguments(EffectIntent intent, int repetition)
    {
        var tool = (intent.IsKept ? "call:" : "read:") + intent.Tool.Id;
        string[] named = intent is { IsKept: false, Tool.Key: { } key } ? [$"key={key}"] : [];
        return ledger.AsRecorded(
            intent.KeyedBy(hash => KeyOf(tool, repetition == 0 ? [hash, .. named] : [hash, $"{repetition}", .. named])) with
            {
                RequestHash = repetition == 0 ? intent.RequestHash : $"{intent.RequestHash}#{repetition}",
            }
        );
    }

    /// <summary>Returns the key of a call that follows earlier ones with the same key, whatever their arguments outside the scope.</summary>
    public string KeyAfter(EffectIntent first, int earlier) => KeyOf($"again:{first.Tool.Id}", [first.Key, $"{earlier}"]);

    /// <inheritdoc cref="SessionSettings.Spending"/>
    public IStepBudget? Spending => settings.Spending;

    /// <summary>Builds the intent of a model call.</summary>
    /// <param name="key">From <see cref="ModelKeys"/>.</param>
    /// <param name="backend">The backend, for the retry budget.</param>
    /// <param name="asked">The <see cref="ModelAddress"/>, and why a fallback is asked.</param>
    /// <param name="timeout">The limit for one try; null for the default.</param>
    public EffectIntent ModelIntent(ModelKey key, string backend, byte[] asked, TimeSpan? timeout = null) =>
        // Repeating a model call is harmless but costs money, so it has an intent, but no effect row to exclude other workers.
        new()
        {
            Tool = new EffectTool(JournalKind.ModelName, EffectClass.Pure) { Backend = backend, Timeout = timeout ?? ModelTimeout }.Under(
                settings.Command
            ),
            Args = asked,
            ArgsHash = key.PromptHash,
            Key = key.Value,
            IsKept = false,
        };

    private string KeyOf(string tool, ReadOnlySpan<string> scope) =>
        EffectKey.Of(settings.Tenant, settings.Command.RunIdOfKeys, StepOfKeys, tool, scope);

    // A compensation's effects have different keys than the step's own.
    private string StepOfKeys =>
        settings.Command.StepId
#if PLANTED_BUGS
        + (Persistence.Failpoint.IsBroken(Persistence.PlantedBugs.KeyWithAttempt) ? $"#{settings.Command.Attempt}" : "")
#endif
        + (settings.Command.Compensating ? "~undo" : "");
}
