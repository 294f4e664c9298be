namespace Coordination.Workers;

// What a step receives as a turn of a conversation.
public abstract partial class AgentContext
{
    private ConversationContext? conversation;

    /// <summary>Whether the step is a turn of a conversation, and so has a <see cref="Conversation"/>. A turn's child runs are not.</summary>
    public bool IsInConversation => TurnStart is not null;

    /// <summary>The history and the state of the conversation whose turn this step is.</summary>
    /// <exception cref="PermanentFailure">The step is no turn of a conversation: see <see cref="IsInConversation"/>.</exception>
    public ConversationContext Conversation =>
        // A test's context opens its session, and with it the conversation, at the first use.
        SessionIfAny is not null
        && conversation is { } current
            ? current
            : throw EffectScope.Nested(
                new PermanentFailure(
                    $"Agent type '{AgentType}' uses context.Conversation, but this step is no turn of a conversation. Send its input with "
                        + "runs.Conversation(contract, key).SendAsync, or check context.IsInConversation. In a unit test, call TestAgentContext.InConversation."
                )
            );

    /// <summary>Set before <see cref="UseHistory"/>; null if the step is no turn.</summary>
    internal TurnStart? TurnStart { get; set; }
}
