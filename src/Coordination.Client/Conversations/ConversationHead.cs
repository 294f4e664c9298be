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
            units.Dialect.IsSqlite ? OnSqlite(json) : OnPostgres(json),
            row => (row.Int("place"), new ConversationHead(row.Id("id"), row.Int("last_turn"), row.Int("settled_turn"))),
            cancellationToken
        );
        var heads = new ConversationHead?[keys.Count];
        foreach (var (place, head) in found)
            heads[place] = head;
        return heads;
    }

    private static Sql OnSqlite(string keys) =>
        $"""
            SELECT k.key AS place, c.id, c.last_turn, c.settled_turn FROM json_each({keys}) k CROSS JOIN conversation c
            WHERE c.tenant = k.value ->> 0 AND c.team = '' AND c.agent_type = k.value ->> 1 AND c.key = k.value ->> 2
            """;

    // A team may not read the table, so this asks the function for the newest turn.
    private static Sql OnPostgres(string keys) =>
        $"""
            SELECT CAST(k.place - 1 AS integer) AS place, t.conversation_id AS id, t.number AS last_turn, t.settled_turn
            FROM json_array_elements(CAST({keys} AS json)) WITH ORDINALITY k (value, place),
              coordination.conversation_read(k.value ->> 0, k.value ->> 1, k.value ->> 2, 0, {int.MaxValue}, 1, TRUE) t
            """;
}
