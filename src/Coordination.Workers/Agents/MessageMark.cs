using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>A message of the history as it was at one moment.</summary>
internal sealed class MessageMark(ChatMessage message, MessageSnapshot snapshot)
{
    private readonly object?[] values = Take(message, snapshot).ToArray();
    private readonly (string?, DateTimeOffset?) identity = (message.MessageId, message.CreatedAt);

    public ChatMessage Message => message;

    /// <summary>The list that the message had.</summary>
    public IList<AIContent> List { get; } = message.Contents;

    /// <summary>The objects in that list.</summary>
    public AIContent[] Contents { get; } = [.. message.Contents];

    /// <summary>Identifies what the message said, also in another process.</summary>
    public string Digest => Workers.Digest.Of(JsonSerializer.Serialize(values.Select(value => value is null ? null : $"{value}")));

    public static MessageMark[] Of(IEnumerable<ChatMessage> messages)
    {
        var snapshot = new MessageSnapshot();
        return [.. messages.Select(message => new MessageMark(message, snapshot))];
    }

    public bool Matches(ChatMessage other, MessageSnapshot scratch) =>
        Take(other, scratch).Matches(values) && identity == (other.MessageId, other.CreatedAt);

    private static MessageSnapshot Take(ChatMessage message, MessageSnapshot snapshot)
    {
        try
        {
            snapshot.Take(message);
        }
        catch (Exception error) when (StoredMessages.IsRefusal(error))
        {
            // The agent may still remove the value. If it does not, storing the history fails with the cause.
            snapshot.Take(null);
        }

        return snapshot;
    }
}
