namespace Coordination.Workers;

// Messages to the run under test.
public sealed partial class TestAgentContext
{
    /// <summary>The ids of the messages that the agent has neither received nor skipped, oldest first.</summary>
    public IReadOnlyList<string> UnreadMessages => journal.Messages.Unread;

    /// <summary>
    /// Sends a message to the run, for this attempt or a later one. A wait takes no time in a test: like a sleep, it advances <see cref="AgentContext.Now"/> to the next
    /// message or to its timeout.
    /// </summary>
    /// <param name="name">The name under which the agent receives it.</param>
    /// <param name="payload">The content.</param>
    /// <param name="id">The message's id; by default <c>message-1</c>, <c>message-2</c> and so on.</param>
    /// <param name="after">How long from now it arrives, by the context's clock.</param>
    /// <exception cref="RunMessageException">The payload is too large, or the id was used for another message.</exception>
    public void Send(string name, object? payload, string? id = null, TimeSpan after = default)
    {
        MessageRules.CheckName(name);
        var message = new NewMessage(RunId, id ?? $"message-{journal.Messages.Count + 1}", name, MessageRules.JsonOf(payload));
        MessageRules.CheckId(message.Id);
        if (MessageRules.Refusal(message, journal.Messages.Add(message, journal.Now + after)) is { } refusal)
        {
            throw refusal;
        }
    }
}
