using System.Globalization;

namespace Coordination.Workers;

// A step's journal says that it has a clean-up, and gives that clean-up its input.
internal sealed partial class EffectSession
{
    /// <inheritdoc cref="EffectLedger.NoteCleanUp"/>
    public void NoteCleanUp() => ledger.NoteCleanUp();

    /// <summary>
    /// Records the undos that the agent declares, so that a later build cannot drop one unnoticed. The step then has a journal even without
    /// an effect, so its compensation can tell that from a lost one.
    /// </summary>
    public void NoteUndos(IEnumerable<KeyValuePair<string, EffectClass>> declared)
    {
        var known = DeclaredUndos.In(Resumed);
        foreach (var (tool, effectClass) in declared.Where(undo => !known.ContainsKey(undo.Key)))
        {
            journal.AddLater(journal.Decision(JournalKind.UndoesTool, JournalKind.DeclaredUndo(tool, effectClass)));
        }
    }

    /// <summary>Returns the class of each undo that the agent declared while it executed this session's step.</summary>
    public async Task<Dictionary<string, EffectClass>> UndosOfStepAsync() =>
        DeclaredUndos.In(await settings.LoadStepJournal!(settings.Stop));

    /// <summary>Leaves the undoing of a step to a worker of the step's own definition, if this one lacks an undo that the step owes.</summary>
    /// <exception cref="SuspendSignal">The undoing needs that worker.</exception>
    public async Task RequireUndosOfStepAsync(IReadOnlyCollection<string> undosOfBuild)
    {
        var records = await settings.LoadStepJournal!(settings.Stop);
        if (DeclaredUndos.Removed(records, undosOfBuild) is not null)
        {
            ledger.RequireDefinitionsOf(records, further: []);
        }
    }

    /// <summary>Returns the keys of the effects whose undos this session has begun, in that order.</summary>
    public List<string?> BegunUndos() =>
        [.. ledger.Where(_ => true).Select(undo => UntrustedJson.Parse(undo.Args)?.At(JournalKind.UndoScope).AsString())];

    /// <summary>Reads the effects of this session's step as they are now, with what operators have resolved.</summary>
    public async Task<PerformedEffects> CurrentEffectsOfStepAsync() =>
        await PerformedEffects.ReadAsync(await settings.LoadStepJournal!(settings.Stop), journal);

    /// <summary>Reads the effects that this session's clean-up must release.</summary>
    /// <exception cref="PermanentFailure">The step's journal is gone.</exception>
    public async Task<PerformedEffects> EffectsToCleanUpAsync()
    {
        var records = await settings.LoadStepJournal!(settings.Stop);
        if (records.Count == 0)
        {
            throw new PermanentFailure(
                "The clean-up cannot read the journal of its step. It was deleted, or the team's rights need `coordination migrate`."
            );
        }

        // An operator or a late outcome can change an effect's state, and a replay of the clean-up must see what its first execution saw.
        var first = Resumed.FirstOrDefault(record => record is { Kind: JournalKind.Decision, Tool: JournalKind.CleanUpInputTool });
        if (first is null)
        {
            journal.AddLater(journal.Decision(JournalKind.CleanUpInputTool, $"{records.Count}"));
        }

        var count = first is null ? records.Count : int.Parse(first.Detail!, CultureInfo.InvariantCulture);
        return await PerformedEffects.ReadAsync(records.Take(count), journal);
    }
}
