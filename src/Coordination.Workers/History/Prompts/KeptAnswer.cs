namespace Coordination.Workers;

/// <summary>A recorded prompt, and the changed one that may get its answer. Pure.</summary>
/// <param name="Recorded">The recorded request.</param>
/// <param name="Changed">The request of the replay.</param>
/// <param name="Before">The recorded parts.</param>
internal sealed record KeptAnswer(RequestState Recorded, Request Changed, StoredPart[] Before)
{
    public bool IsReworded => Recorded.Request.Outline!.Masked != Prompt.Masked;

    /// <summary>0 for equal prompts, 1 if only values differ, and 2 if instructions do.</summary>
    public int Distance => Recorded.Request.Hash == Changed.Hash ? 0 : (IsReworded ? 2 : 1);

    /// <summary>The digests of the recorded values' keys that the prompt has lost, and the values that it has gained.</summary>
    public (List<string> Old, List<ChangingValue> New) Values { get; } = Compare(Before, Changed.Prompt!.Value);

    /// <summary>The texts of the instructions that the recorded prompt lacks.</summary>
    public IEnumerable<string> NewInstructions =>
        Prompt
            .Parts.Where(part => StoredPart.IsInstruction(part.Role) && !Array.Exists(Before, old => old.Head == part.Stored.Head))
            .SelectMany(part => JournalValues.TextsIn(part.Instruction));

    private PromptOutline Prompt => Changed.Prompt!.Value;

    /// <summary>Values count by position, so that two which have swapped places have both changed. Only a reworded instruction can have another number of them.</summary>
    private static (List<string> Old, List<ChangingValue> New) Compare(StoredPart[] before, PromptOutline prompt)
    {
        (List<string> Old, List<ChangingValue> New) changed = ([], []);
        foreach (var ofInstructions in (bool[])[true, false])
        {
            var old = before.Where(part => StoredPart.IsInstruction(part.Role) == ofInstructions).SelectMany(part => part.Values).ToList();
            var parts = prompt.Parts.Where(part => StoredPart.IsInstruction(part.Role) == ofInstructions).ToList();
            var (now, values) = (parts.SelectMany(part => part.Stored.Values).ToList(), parts.SelectMany(part => part.Values));
            changed.Old.AddRange(
                old.Where((value, i) => old.Count == now.Count ? now[i] != value : !now.Contains(value)).Select(value => value.Key)
            );
            changed.New.AddRange(values.Where((_, i) => old.Count == now.Count ? now[i] != old[i] : !old.Contains(now[i])));
        }

        return changed;
    }
}
