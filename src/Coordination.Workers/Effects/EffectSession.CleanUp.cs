using System.Globalization;
using Coordination.Contracts;

namespace Coordination.Workers;

// A step's journal says that it has a clean-up, and gives that clean-up its input.
internal sealed partial class EffectSession
{
    private IReadOnlyCollection<string> undos = [];

    /// <inheritdoc cref="EffectLedger.NoteCleanUp"/>
    public void NoteCleanUp() => ledger.NoteCleanUp();

    /// <summary>
    /// Records the undos that the agent declares, so that a later build cannot drop one unnoticed. The step then has a journal even without
    /// an effect, so its compensation can tell that from a lost one.
    /// </summary>
    public void NoteUndos(IReadOnlyList<KeyValuePair<string, EffectClass>> declared)
    {
        var known = DeclaredUndos.In(Resumed);
        undos = [.. declared.Select(undo => undo.Key)];
        foreach (var (tool, effectClass) in declared.Where(undo => !known.ContainsKey(undo.Key)))
        {
            journal.AddLater(journal.Decision(JournalKind.UndoesTool, JournalKind.DeclaredUndo(tool, effectClass)));
        }
    }

    /// <summary>Fails the step before an effect whose agent has undos only for other major versions. Such an undo may have been rewritten for this one.</summary>
    private void RequireUndoOf(EffectIntent intent)
    {
        var tool = intent.Tool;
        if (
            intent.IsKept
            && settings.Command is ExecuteCommand
            && DeclaredUndos.Mention(tool.Name, undos)
            && DeclaredUndos.For(tool.Id, undos, Defaults) is null
        )
        {
            throw Suspension.Raise(
                new PermanentFailure(
                    $"The agent has no undo of '{tool.Id}', but one for another major version. Declare an undo with that name.",
                    ReasonCode.ContractInvalid
                )
            );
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
        if (DeclaredUndos.Removed(records, undosOfBuild, Defaults) is not null)
        {
            ledger.RequireDefinitionsOf(records, further: []);
        }
    }

    /// <summary>Returns the keys of the effects whose undos this session has begun, in that order, with the classes of those undos.</summary>
    public List<(string? Key, EffectClass Class)> BegunUndos() =>
        [.. ledger.Where(_ => true).Select(undo => (UntrustedJson.Parse(undo.Args)?.At(JournalKind.UndoScope).AsString(), undo.Class))];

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
