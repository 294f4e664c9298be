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
        var known = UndosIn(Resumed);
        foreach (var (tool, effectClass) in declared.Where(undo => !known.ContainsKey(undo.Key)))
        {
            journal.AddLater(journal.Decision(JournalKind.UndoesTool, $"{effectClass} {tool}"));
        }
    }

    /// <summary>Returns the class of each undo that the agent declared while it executed this session's step.</summary>
    public async Task<Dictionary<string, EffectClass>> UndosOfStepAsync() => UndosIn(await settings.LoadStepJournal!(settings.Stop));

    private static Dictionary<string, EffectClass> UndosIn(IEnumerable<JournalRecord> records)
    {
        Dictionary<string, EffectClass> undos = new(StringComparer.Ordinal);
        foreach (var record in records.Where(record => record is { Kind: JournalKind.Decision, Tool: JournalKind.UndoesTool }))
        {
            if (record.Detail?.Split(' ', 2) is [var name, var tool] && Enum.TryParse<EffectClass>(name, out var effectClass))
            {
                undos[tool] = effectClass;
            }
        }

        return undos;
    }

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
