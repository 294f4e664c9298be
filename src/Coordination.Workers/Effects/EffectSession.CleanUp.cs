using System.Globalization;

namespace Coordination.Workers;

// A step's journal says that it has a clean-up, and gives that clean-up its input.
internal sealed partial class EffectSession
{
    /// <inheritdoc cref="EffectLedger.NoteCleanUp"/>
    public void NoteCleanUp() => ledger.NoteCleanUp();

    /// <summary>Notes that the agent undoes its effects. The step then has a journal even without an effect, so its compensation can tell that from a lost one.</summary>
    public void NoteUndoing()
    {
        if (!Resumed.Any(record => record is { Kind: JournalKind.Decision, Tool: JournalKind.UndoesTool }))
        {
            journal.AddLater(journal.Decision(JournalKind.UndoesTool, ""));
        }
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
