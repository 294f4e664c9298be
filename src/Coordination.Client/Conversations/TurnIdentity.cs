namespace Coordination.Client;

/// <summary>
/// Derives a turn's run id, and so its idempotency keys, from the message alone. A repeated message therefore has the same keys even in a database that has
/// lost the first one. The function <c>conversation_append</c> has the same formulas, and they never change. Pure.
/// </summary>
internal static class TurnIdentity
{
    /// <summary>Returns the digest of a message's id, which is all that an erasure keeps of it.</summary>
    /// <param name="conversation">The conversation.</param>
    /// <param name="team">The login of the team that owns it; empty for any other sender.</param>
    /// <param name="messageId">The sender's id of the message.</param>
    public static Guid MessageOf(ConversationKey conversation, string team, string messageId) =>
        Digest("message", conversation.Tenant, team, conversation.AgentType, conversation.Key, messageId);

    public static Guid RunOf(Guid message, string inputHash) => Digest("turn", $"{message}", inputHash);

    /// <summary>Returns the digest by which an erasure finds the tombstones of a deleted conversation.</summary>
    public static Guid KeyOf(string agentType, string key) => Digest("key", agentType, key);

    private static Guid Digest(params string[] parts) => Guid.Parse(InputIdentity.HashOf(string.Join('\n', parts)).AsSpan(0, 32));
}
