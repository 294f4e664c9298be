namespace Coordination.Workers;

/// <summary>How a replay's prompt differs from the recorded one, for the text of a hold. Pure.</summary>
/// <param name="Parts">Names the parts that differ.</param>
/// <param name="Cause">A sentence with the likely cause, after a space; null if none is known.</param>
internal sealed record PromptChange(string Parts, string? Cause)
{
    public const string Memory =
        " The new prompt repeats messages of the earlier execution, so a framework's memory has outlived it: a session, a checkpointer or a list "
        + "outside the agent. Create that memory inside the agent, and keep the history of a chat in the context's conversation.";

    public const string MemoryBeforePrompt =
        " If the code is unchanged, a framework's memory may have outlived the earlier execution: a session or a checkpointer. Create it inside the agent.";

    private const string Values =
        " Its answer is not kept, because the old or the new value comes from the input or a result, or because several calls at its position fit. "
        + "Take today's date from the step's start time, and ids from the context.";

    private const int MaxNamed = 3;

    /// <summary>The first texts that differ, if the journal keeps prompts.</summary>
    public Divergence? Texts { get; init; }

    public string Summary => Texts is null ? Parts : $"{Parts}. It had {Texts.Recorded}, and now has {Texts.Actual}";

    public PromptChange Redacted => this with { Texts = null };

    /// <summary>Returns null if the outlines show no difference.</summary>
    public static PromptChange? Of(StoredPart[] before, StoredPart[] now, bool showsMemory)
    {
        // Common ends count as equal, so that one added message is not reported as a change of all later ones.
        var start = before.Zip(now).TakeWhile(pair => pair.First.Head == pair.Second.Head).Count();
        var end = before[start..].Reverse().Zip(now[start..].Reverse()).TakeWhile(pair => pair.First.Head == pair.Second.Head).Count();
        var common = Math.Min(before.Length, now.Length) - end;
        List<string> changes =
        [
            .. Enumerable.Range(0, common).Where(i => before[i].Head != now[i].Head).Select(i => $"{NameOf(i, now[i])} another text"),
            .. Enumerable.Range(common, now.Length - end - common).Select(i => $"{MessageAt(i, now[i])} is new"),
            .. Enumerable.Range(common, before.Length - end - common).Select(i => $"{MessageAt(i, before[i])} is missing"),
        ];
        var hasOnlyValues = changes.Count == 0;
        changes.AddRange(
            Enumerable
                .Range(0, common)
                .Where(i => before[i].Head == now[i].Head && before[i] != now[i])
                .Select(i => $"{NameOf(i, now[i])} another date, time or id")
        );
        var more = changes.Count > MaxNamed ? $", and {changes.Count - MaxNamed} more parts differ" : "";
        return changes.Count == 0 || before is []
            ? null
            : new(
                string.Join(", ", changes.Take(MaxNamed)) + more,
                showsMemory ? Memory
                    : hasOnlyValues ? Values
                    : null
            );
    }

    private static string NameOf(int index, StoredPart part) =>
        part.Role switch
        {
            PartRole.Options => "the model, the options or the tools have",
            PartRole.Instructions => "the instructions have",
            PartRole.ToolDescriptions => "a tool's description has",
            _ => $"{MessageAt(index, part)} has",
        };

    private static string MessageAt(int index, StoredPart part) =>
        $"message {index + 1 - PromptOutline.OptionParts} ({EnumNames.Of(part.Role)})";
}
