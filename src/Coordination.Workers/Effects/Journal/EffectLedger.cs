using Coordination.Contracts;

namespace Coordination.Workers;

/// <summary>
/// The state of the step's effects: loaded from the journal once, and updated with each record that this attempt writes. <see cref="ClaimJournal"/>
/// commits each record together with those buffered in <see cref="StepJournal"/>.
/// </summary>
internal sealed class EffectLedger(SessionSettings settings, StepJournal journal, StepFailures failures, Suspension suspension)
{
    private readonly Lock gate = new();
    private Dictionary<string, EffectState> states = new(StringComparer.Ordinal);

    /// <summary>The contract that the journal must still name for the step's clean-up; null if it has done so, or if there is no clean-up.</summary>
    private volatile string? unnotedCleanUp;

    /// <summary>Whether <see cref="states"/> has the calls of the <see cref="Past"/>.</summary>
    private volatile bool hasRecalled;

    /// <summary>When this process took up the step. A previous owner has stopped waiting for its calls by then.</summary>
    public DateTimeOffset BegunAt { get; private set; }

    /// <summary>The journal as this attempt found it.</summary>
    public LoadedJournal Loaded { get; private set; } = new([]);

    /// <summary>Its records. Those of the <see cref="Past"/> are missing if <see cref="PastSegments.IsDispensable"/> holds for them.</summary>
    public IReadOnlyList<JournalRecord> Resumed => Loaded.Records;

    /// <summary>All of its records, which recalls the <see cref="Past"/>.</summary>
    public IReadOnlyList<JournalRecord> Whole => Past?.Recall() ?? Resumed;

    /// <summary>The iterations of a loop that this attempt has not loaded; null if it has the whole journal.</summary>
    public DroppedPast? Past { get; private set; }

    /// <summary>Knows the prompts that the journal has; null unless the agent keeps prompts.</summary>
    public PromptWriter? Prompts { get; } = settings.KeepPrompts ? new() : null;

    public RecordedNotes Notes { get; } = new(journal);

    /// <summary>Whether a call has succeeded since this execution began.</summary>
    public bool HasProgressed { get; private set; }

    /// <summary>The last attempt in which a call has succeeded; null if the loaded records show none.</summary>
    public int? ProgressAttempt => HasProgressed ? settings.Command.Attempt : LastResumedSuccess?.Attempt;

    /// <summary>The last success that earlier executions have recorded.</summary>
    public JournalRecord? LastResumedSuccess => Resumed.LastOrDefault(record => record.Status == EnumNames.Of(EffectStatus.Succeeded));

    /// <summary>Whether any side effect of this step has an unknown outcome.</summary>
    public bool HasDoubt
    {
        get
        {
            lock (gate)
            {
                return states.Values.Any(s =>
                    s.Class is not EffectClass.Pure
                    && s.Status is EffectStatus.Open or EffectStatus.Unknown or EffectStatus.Accepted or EffectStatus.InDoubt
                );
            }
        }
    }

    /// <summary>Reads what earlier attempts, or earlier owners of this one, have written.</summary>
    /// <exception cref="SuspendSignal">Another definition started the step, or its defaults are unknown, so it needs a compatible worker.</exception>
    public async Task ResumeAsync(bool dropsPast, CancellationToken cancellationToken)
    {
        var loaded = dropsPast
            ? await LoadedJournal.ReadAsync(journal, cancellationToken)
            : new(await journal.LoadAsync(cancellationToken));
        var records = loaded.Records;
        BegunAt = journal.Now;
        if (records.Count > 0)
        {
            // Undos are found by their effects' names, so another definition can finish them.
            var isUndoing = settings is { Command: CompensateCommand, UndoesEffects: true } && records.All(IsOfUndoList);
            RequireDefinitionsOf(records, isUndoing ? DefinitionsOf(records).Select(DefinitionMarks.Unmarked) : []);
            journal.Defaults = ReleaseDefaults.Find(DefinitionMarks.ReleaseOf(DefinitionsOf(records))!) ?? ReleaseDefaults.Original;
        }

        lock (gate)
        {
            states = EffectHistory.Of(records);
        }

        foreach (var record in records)
        {
            Prompts?.Committed(record);
        }

        await Notes.LoadAsync(records);
        Loaded = loaded;
        Past = loaded.Spans.Length == 0 ? null : new(loaded.Spans, loaded.Names, LoadWholeAsync, error => suspension.RaiseAll([error]));
        var noted = records.LastOrDefault(record => record is { Kind: JournalKind.Decision, Tool: JournalKind.CleanUpTool });
        unnotedCleanUp = noted?.Detail == settings.CleanedUpBy ? null : settings.CleanedUpBy;
    }

    /// <summary>Notes the clean-up of a step that has acted under a build without one.</summary>
    public void NoteCleanUpOfEarlierEffects()
    {
        var mayHaveDroppedAct = Past?.Spans.Any(span => span.LastAct is not null) is true;
        if (
            unnotedCleanUp is not null
            && (mayHaveDroppedAct ? Where(PerformedEffects.MayHaveActed) : LoadedWhere(PerformedEffects.MayHaveActed)).Count > 0
        )
        {
            NoteCleanUp();
        }
    }

    /// <summary>Notes the step's clean-up with the next commit, unless the journal has it.</summary>
    public void NoteCleanUp()
    {
        if (Interlocked.Exchange(ref unnotedCleanUp, null) is { } contract)
        {
            journal.AddLater(journal.Decision(JournalKind.CleanUpTool, contract));
        }
    }

    /// <exception cref="SuspendSignal">This worker cannot continue a definition that has written one of the records.</exception>
    public void RequireDefinitionsOf(IReadOnlyList<JournalRecord> records, IEnumerable<string> further)
    {
        string[] definitions =
        [
            settings.Definition,
            .. settings.ContinuesFrom,
            .. further.SelectMany(one => (string[])[one, DefinitionMarks.Contained(one)]),
        ];
        var known = DefinitionMarks.Spellings(definitions, settings.KnownDefaults).ToList();
        if (DefinitionsOf(records).FirstOrDefault(definition => !DefinitionMarks.IsAmong(definition, known)) is { } other)
        {
            throw new SuspendSignal(new Wait.CompatibleWorker(null, DefinitionMarks.WithoutHistory(other)));
        }
    }

    /// <summary>An earlier build may have compensated the step with code of its own.</summary>
    private static bool IsOfUndoList(JournalRecord record) =>
        record.Kind != JournalKind.Intent || record.Tool?.StartsWith(JournalKind.UndoTool(""), StringComparison.Ordinal) is true;

    private static IEnumerable<string> DefinitionsOf(IEnumerable<JournalRecord> records) =>
        records.Select(record => record.Definition ?? "").Distinct(StringComparer.Ordinal);

    /// <summary>The effects that fit a condition, in the order of their first calls.</summary>
    public IReadOnlyList<EffectState> Where(Func<EffectState, bool> condition)
    {
        Recall();
        return LoadedWhere(condition);
    }

    /// <summary>The same for a condition that no call of the <see cref="Past"/> needs to meet. Those have ended for good, and a replay skips them.</summary>
    public IReadOnlyList<EffectState> LoadedWhere(Func<EffectState, bool> condition)
    {
        lock (gate)
        {
            return [.. states.Values.Where(condition)];
        }
    }

    public EffectState? Find(string key)
    {
        if (Past?.Names.Has(key) is true)
        {
            Recall();
        }

        lock (gate)
        {
            return states.GetValueOrDefault(key);
        }
    }

    /// <summary>Returns the intent in the form that the journal has, so that a recorded effect keeps its key. A new effect gets the canonical form.</summary>
    public EffectIntent AsRecorded(EffectIntent intent)
    {
        if (intent.Forms is not [var canonical, var verbatim])
        {
            return intent;
        }

        var isVerbatim = (Find(canonical.Key), Find(verbatim.Key)) switch
        {
            (null, null) => Mentions(canonical.Key == verbatim.Key ? verbatim.ArgsHash : verbatim.Key),
            (_, null) => false,
            (null, _) => true,
            (_, { } known) when canonical.Key == verbatim.Key => known.ArgsHash == verbatim.ArgsHash,
            // Released workers have used both keys. A call that did not happen must not be made besides the other one.
            (_, { } known) => known.Status is not (EffectStatus.Retryable or EffectStatus.NotDone),
        };
        return intent.In(isVerbatim ? verbatim : canonical);
    }

    /// <summary>Whether an earlier attempt recorded a key or hash. A call that never started may still have a refusal, a fallback or values.</summary>
    public bool Mentions(string hash) =>
        Resumed.Any(record => record.Key == hash || record.ArgsHash?.Contains(hash, StringComparison.Ordinal) is true);

    /// <summary>Commits that a call is about to be made.</summary>
    /// <returns>Stored, or why the call must not be made. <see cref="AppendResult.Changed"/>: another writer changed the effect, and it was reloaded.</returns>
    public async Task<AppendResult> IntendAsync(EffectIntent intent, JournalRecord record, bool redeems)
    {
        var change = intent.IsKept
            ? new EffectChange(intent, EffectStatus.Open, IsCall: true, Find(intent.Key)?.Version ?? 0, redeems)
            : null;
        // Each of several parallel intents carries the note, because any of them may be the only one that is stored.
        var cleanUp = intent.IsKept && unnotedCleanUp is { } contract ? journal.Decision(JournalKind.CleanUpTool, contract) : null;
        var result =
            !intent.IsAnnounced ? AppendResult.Stored
            : cleanUp is null ? await journal.AppendAsync(record, change)
            : await journal.AppendAsync(cleanUp, record, change);
        if (result == AppendResult.Stored)
        {
            if (cleanUp is not null)
            {
                unnotedCleanUp = null;
            }

            Remember(record);
        }
        else if (result == AppendResult.Changed)
        {
            await ReadAgainAsync(intent);
        }

        return result;
    }

    /// <summary>Commits a call's outcome, or the result of a probe or a manual resolution, together with the function's notes.</summary>
    public async Task SettleAsync(EffectIntent intent, JournalRecord record, JournalRecord? notes = null)
    {
        var status = Enum.Parse<EffectStatus>(record.Status!, ignoreCase: true);
        var known = Find(intent.Key)!;
        var change = intent.IsKept ? new EffectChange(intent, status, IsCall: false, known.Version) : null;
        if (await (notes is null ? journal.AppendAsync(record, change) : journal.AppendAsync(notes, record, change)) == AppendResult.Stored)
        {
            if (notes is not null)
            {
                Notes.Committed(notes);
            }

            Remember(record);
            return;
        }

        // The run ended during the call, and the effect was marked as in doubt. This outcome resolves it.
        if (known.Status == EffectStatus.Open && (await ReadAgainAsync(intent)).Status == EffectStatus.InDoubt)
        {
            await SettleAsync(intent, record, notes);
            return;
        }

        // No other writer may change the effect while this worker owns the claim.
        throw new InvalidOperationException($"The effect {intent.Tool.Id} was changed while the claim was held; its journal needs a look.");
    }

    private void Recall()
    {
        if (Past is null || hasRecalled)
        {
            return;
        }

        var all = EffectHistory.Of(Whole);
        lock (gate)
        {
            foreach (var (key, state) in states)
            {
                all[key] = state;
            }

            (states, hasRecalled) = (all, true);
        }
    }

    private async Task<IReadOnlyList<JournalRecord>> LoadWholeAsync() =>
        [.. (await journal.LoadAsync(CancellationToken.None)).TakeWhile(record => record.Seq <= Resumed[^1].Seq)];

    private void Remember(JournalRecord record)
    {
        Prompts?.Committed(record);
        Notes.Committed(record);
        EffectState state;
        lock (gate)
        {
            state = states[record.Key!] = EffectHistory.Next(states.GetValueOrDefault(record.Key!), record);
        }

        if (state.Status == EffectStatus.Succeeded)
        {
            HasProgressed = true;
            failures.Succeeded(state);
        }
    }

    /// <summary>Reloads an effect that has an unseen record, from an earlier owner or from an unacknowledged commit of this process.</summary>
    private async Task<EffectState> ReadAgainAsync(EffectIntent intent)
    {
        var records = await journal.LoadAsync(CancellationToken.None);
        if (EffectHistory.Of(records).GetValueOrDefault(intent.Key) is { } state)
        {
            await Notes.LoadAsync(records.Where(record => record.Key == intent.Key));
            lock (gate)
            {
                states[intent.Key] = state;
            }
        }

        return Find(AsRecorded(intent).Key)
            ?? throw new PermanentFailure(
                $"Effect {intent.Tool.Id} has a record and no journal: the run is older than the journal's retention. It is not repeated.",
                ReasonCode.InDoubt
            );
    }
}
