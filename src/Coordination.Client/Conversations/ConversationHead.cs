using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>How far a conversation has come. Readers of its feed poll this.</summary>
internal sealed record ConversationHead(Guid Id, int LastTurn, int SettledTurn)
{
    /// <summary>Returns a head for each key in one statement, or null where this login sees no such conversation.</summary>
    public static async Task<ConversationHead?[]> ReadAsync(
        IUnitOfWorkFactory units,
        IReadOnlyList<ConversationKey> keys,
        CancellationToken cancellationToken
    )
    {
        var json = JsonSerializer.Serialize(keys.Select(key => new[] { key.Tenant, key.AgentType, key.Key }));
        var found = await units.QueryAsync(
            ConversationStore.Of(units.Dialect).Heads(json),
            row => (row.Int("place"), new ConversationHead(row.Id("id"), row.Int("last_turn"), row.Int("settled_turn"))),
            cancellationToken
        );
        var heads = new ConversationHead?[keys.Count];
        foreach (var (place, head) in found)
            heads[place] = head;
        return heads;
    }
}
