using System.Globalization;
using System.Runtime.InteropServices;

namespace Coordination.Client;

/// <summary>A reader's position in the feed of a conversation. The default is the beginning of any conversation.</summary>
/// <param name="Conversation">The conversation's id, which tells it from a later one with the same key.</param>
/// <param name="Sent">The last turn whose input the reader has.</param>
/// <param name="Ended">The last turn whose end the reader has.</param>
/// <param name="Position">The reader's position in the feed of the next turn's run, or <see cref="AfterReply"/>.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ConversationCursor(Guid Conversation, int Sent, int Ended, long Position)
{
    public const long AfterReply = -1;

    /// <summary>No text is the beginning.</summary>
    /// <exception cref="FormatException">The text is malformed.</exception>
    public static ConversationCursor Parse(string? text) =>
        string.IsNullOrEmpty(text) ? default
        : text.Split('.', 5) is [var first, var second, var third, var fourth]
        && Guid.TryParseExact(first, "N", out var conversation)
        && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var sent)
        && int.TryParse(third, NumberStyles.None, CultureInfo.InvariantCulture, out var ended)
        && long.TryParse(fourth, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var position)
        && (ended < sent ? position >= AfterReply : ended == sent && position == 0)
            ? new(conversation, sent, ended, position)
        : throw new FormatException(
            "The cursor is not from a conversation's feed. Pass the cursor of one of its events, or none to start again."
        );

    public string Format() => string.Create(CultureInfo.InvariantCulture, $"{Conversation:N}.{Sent}.{Ended}.{Position}");
}
