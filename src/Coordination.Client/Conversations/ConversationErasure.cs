using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Deletes the conversations of erased runs, and keeps only the digests of their message ids.</summary>
internal static class ConversationErasure
{
    /// <summary>The kind of a row of <c>erasure</c> whose id is the digest of a message id. No conversation takes that message id again.</summary>
    public const string MessageKind = "message";

    /// <summary>Selects the first turn of each conversation under a key, whatever its team, and also of deleted ones whose runs have left anything.</summary>
    public static Sql FirstTurns(string agentType, string key, string? tenant) =>
        $"""
            SELECT DISTINCT run_id FROM (
              SELECT t.run_id, c.tenant FROM coordination.conversation c
              JOIN coordination.conversation_turn t ON t.conversation_id = c.id AND t.number = 1
              WHERE c.agent_type = {agentType} AND c.key = {key}
              UNION ALL SELECT d.first_run_id, l.tenant FROM coordination.conversation_tombstone d
              JOIN coordination.run_label l ON l.run_id = d.run_id AND l.label LIKE 'conversation=%'
              WHERE d.key_digest = {TurnIdentity.KeyOf(agentType, key)}) AS found
            {Sql.If(tenant is not null, $"WHERE tenant = {tenant}")} ORDER BY run_id
            """;

    public static Sql Lock(IReadOnlyList<Guid> runs) =>
        $"SELECT 1 FROM coordination.conversation WHERE id IN ({ConversationsOf(runs)}) {Sql.ForUpdate}";

    /// <summary>Deletes the conversations, and replaces their turns' tombstones with rows of <c>erasure</c> under the given tenant and root.</summary>
    public static async Task EraseAsync(
        IUnitOfWork work,
        IReadOnlyList<Guid> runs,
        IReadOnlyList<Guid> ballots,
        string? tenant,
        Guid rootId,
        CancellationToken cancellationToken
    )
    {
        var conversations = await work.QueryAsync(ConversationsOf(runs), row => row.Id("conversation_id"), cancellationToken);
        await ConversationStore.Of(work.Dialect).RemoveAsync(work, conversations, cancellationToken);
        Sql tombstones = $"coordination.conversation_tombstone WHERE run_id {runs.Concat(ballots):in}";
        work.Execute(
            $"""
            INSERT INTO coordination.erasure (id, kind, tenant, root_id, erased_at, sealed)
            SELECT message, {MessageKind}, {tenant}, {rootId}, {Sql.Now}, TRUE
            FROM (SELECT DISTINCT message FROM {tombstones}) AS d
            WHERE NOT EXISTS (SELECT 1 FROM coordination.erasure e WHERE e.id = d.message)
            """
        );
        work.Execute($"DELETE FROM {tombstones}");
    }

    private static Sql ConversationsOf(IReadOnlyList<Guid> runs) =>
        $"SELECT DISTINCT conversation_id FROM coordination.conversation_turn WHERE run_id {runs:in}";
}
