using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// Notes in the detail of a successful model call what is suspicious about it. The monitor searches the journal for these sentences, so they are a stored
/// format and must not change.
/// </summary>
internal static class AnswerNotes
{
    public const string Truncated = "The answer was truncated.";
    public const string Empty = "The answer is empty.";
    public const string Diverged = "The replay skipped a recorded answer.";

    /// <summary>Returns null for an ordinary answer.</summary>
    public static string? Of(ChatResponse response, bool hasDiverged, string? costNote)
    {
        var isTruncated = response.FinishReason == ChatFinishReason.Length || response.FinishReason == ChatFinishReason.ContentFilter;
        var isEmpty = !response.Messages.SelectMany(message => message.Contents).Any(ProviderAnswer.IsSubstantial);
        string?[] notes = [isTruncated ? Truncated : null, isEmpty ? Empty : null, hasDiverged ? Diverged : null, costNote];
        return string.Join(' ', notes.OfType<string>()) is { Length: > 0 } text ? text : null;
    }
}
