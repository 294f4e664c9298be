using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Notes in the detail of a successful model call what is suspicious about it. The monitor searches the journal for these notes.</summary>
internal static class AnswerNotes
{
    /// <summary>Returns null for an ordinary answer.</summary>
    public static string? Of(ChatResponse response, bool hasDiverged, string? costNote)
    {
        var isTruncated = response.FinishReason == ChatFinishReason.Length || response.FinishReason == ChatFinishReason.ContentFilter;
        var isEmpty = !response.Messages.SelectMany(message => message.Contents).Any(ProviderAnswer.IsSubstantial);
        string?[] notes =
        [
            isTruncated ? JournalKind.TruncatedAnswer : null,
            isEmpty ? JournalKind.EmptyAnswer : null,
            hasDiverged ? JournalKind.SkippedAnswer : null,
            costNote,
        ];
        return string.Join(' ', notes.OfType<string>()) is { Length: > 0 } text ? text : null;
    }
}
