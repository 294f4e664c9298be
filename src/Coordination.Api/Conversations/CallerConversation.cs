namespace Coordination.Api;

/// <summary>A conversation that a caller may use. It need not have started.</summary>
/// <param name="Caller">The caller.</param>
/// <param name="Tool">The agent's entry.</param>
/// <param name="Key">The key as the caller knows it.</param>
/// <param name="Stored">The key in the database, which begins with a digest of the caller unless the entry shares its keys.</param>
internal sealed record CallerConversation(Caller Caller, ServedTool Tool, string Key, ConversationKey Stored);
