using System.Text;
using System.Text.Json;

namespace Coordination.Api;

/// <summary>Builds the parts of an assistant's message from what is stored. A stream and a reload both use it, so they agree. Pure.</summary>
internal static class UiMessage
{
    public static readonly UiPart StaffWait = new UiPart.Data("data-staff-wait", "staff-wait", "{}");

    /// <summary>Returns the tool, reasoning and data parts, and then the text with each answered question inserted where it was asked.</summary>
    public static List<UiPart> Of(IEnumerable<UiPart> details, string text, IEnumerable<TurnAnswer> answers)
    {
        List<UiPart> parts = [.. details];
        var start = 0;
        foreach (var answer in answers)
        {
            var end = Math.Max(answer.PlaceIn(text), start);
            AddText(end < text.Length && char.IsLowSurrogate(text[end]) ? end + 1 : end);
            parts.Add(UiPart.Tool.Question(answer.Key, answer.Question) with { Output = answer.Answer.GetRawText() });
        }
        AddText(text.Length);
        return parts;

        void AddText(int end)
        {
            if (end > start)
                parts.Add(new UiPart.Text(text[start..end]));
            start = end;
        }
    }

    /// <summary>A turn that has not completed loses its data parts, because they may describe work that was compensated.</summary>
    public static IEnumerable<UiPart> Withdraw(IEnumerable<UiPart> parts) => parts.Where(part => part is not UiPart.Data);

    public static UiPart Asking(RunQuestion question) =>
        UiPart.Tool.Question(question.Key, TurnAnswer.Describe(question)) with
        {
            IsOpen = true,
        };

    public static UiPart OfChild(Guid runId, string agent, string text) =>
        new UiPart.Data("data-child", $"{runId}", JsonSerializer.Serialize(new { agent, text }));

    /// <summary>Returns the reasoning, the model's tool calls and the shown values that the entry lists.</summary>
    public static IEnumerable<UiPart> OfJournal(ChatEntry chat, IReadOnlyList<JournalRecord> records, bool hasEnded)
    {
        var answers = TranscriptBuilder
            .Of(records)
            .Entries.SelectMany(entry => entry.Call?.Answer ?? [])
            .SelectMany(message => message.Parts);
        foreach (var (index, part) in answers.Index())
        {
            if (chat.Reasoning && part is { Kind: "reasoning", Text: { } thought and not ChatContents.Undisclosed })
                yield return new UiPart.Reasoning($"reasoning-{index}", thought);
            else if (part.Tool is { } tool && chat.ShowsTool(tool.Name))
                yield return OfTool($"tool-{index}", tool, hasEnded);
        }
        foreach (var values in records.GroupBy(JournalKind.ShownNameIn, StringComparer.Ordinal))
        {
            if (values.Key is { } name && chat.ShowsData(name) && UntrustedJson.Parse(values.Last().Result) is { } value)
                yield return new UiPart.Data($"data-{name}", name, value.GetRawText());
        }
    }

    /// <summary>An error's text may be confidential, so the page learns only of the failure.</summary>
    private static UiPart.Tool OfTool(string id, TranscriptTool tool, bool hasEnded)
    {
        var part = new UiPart.Tool(id, tool.Name, tool.Arguments?.GetRawText() ?? "{}");
        return tool.Outcome?.Status switch
        {
            "succeeded" => part with { Output = OutputOf(tool.Result) },
            "failed" => part with { Error = "The call has failed." },
            not "refused" when !hasEnded => part,
            _ => part with { Error = tool.Tries == 0 ? "The call was not made." : "The call has no result." },
        };
    }

    /// <summary>An SDK sends a tool's result to its model as a string. The page gets the object or array in it.</summary>
    private static string OutputOf(JsonElement? result) =>
        result?.AsString() is ['{' or '[', ..] text && UntrustedJson.Parse(Encoding.UTF8.GetBytes(text)) is { } value
            ? value.GetRawText()
            : result?.GetRawText() ?? "null";
}
