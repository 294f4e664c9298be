using System.Text.Json;

namespace Coordination.Workers;

// The message of a turn. If the turn does not complete, the host adds the message to the history together with the turn's acts.
internal sealed partial class EffectSession
{
    private string? notedMessage;

    /// <summary>Returns the user's message as the agent has worded it so far; null if it has none. It is not set outside a turn.</summary>
    public Func<string?>? TurnMessage { get; set; }

    /// <summary>Journals the message no later than the act that follows, unless the journal has it.</summary>
    public void NoteTurnMessage()
    {
        if (TurnMessage?.Invoke() is not { } message)
        {
            return;
        }

        // The host shortens the text, and needs to see that it is too long.
        message = message[..Math.Min(message.Length, ConversationRules.MaxUnfinishedText + 1)];
        if (Interlocked.Exchange(ref notedMessage, message) == message)
        {
            return;
        }

        var json = JsonSerializer.SerializeToUtf8Bytes(message, AgentJson.Options);
        if (!Resumed.Any(record => record.Tool == JournalKind.TurnMessageTool && json.AsSpan().SequenceEqual(record.Result)))
        {
            journal.AddLater(journal.Decision(JournalKind.TurnMessageTool, "") with { Result = json });
        }
    }
}
