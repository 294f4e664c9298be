using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Applies <see cref="ConversationRules"/> in this process. SQLite has one writer and no logins.</summary>
internal sealed class SqliteConversationStore : ConversationStore
{
    public override async Task<SentTurn> SendAsync(IUnitOfWork work, NewTurn turn, CancellationToken cancellationToken)
    {
        var found = await work.QueryAsync(
            $"""
            SELECT c.id, c.last_turn, c.labels, t.run_id, t.input = {turn.Input} AS is_same,
              (SELECT count(*) FROM conversation_turn o WHERE o.conversation_id = c.id AND o.number > c.settled_turn AND o.status = 'open') AS backlog
            FROM conversation c LEFT JOIN conversation_turn t ON t.conversation_id = c.id AND t.message_id = {turn.MessageId}
            WHERE {Is(turn.To)}
            """,
            row =>
                (
                    row.Id("id"),
                    row.Int("last_turn"),
                    row.Texts("labels"),
                    row.IdOrNull("run_id"),
                    row.BoolOrNull("is_same"),
                    row.Int("backlog")
                ),
            cancellationToken
        );
        var (id, last, known, earlier, isSame, backlog) = found is [var one] ? one : (Guid.NewGuid(), 0, [], null, null, 0);
        List<string> labels = [.. known.Union(turn.Labels, StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        var outcome =
            isSame is true ? SentTurn.Repeat
            : isSame is false ? SentTurn.IdConflict
            : labels.Count > ConversationRules.MaxLabels ? SentTurn.TooManyLabels
            : backlog >= ConversationRules.MaxOpenTurns ? SentTurn.Backlog
            : SentTurn.Stored;
        if (outcome != SentTurn.Stored)
        {
            return new SentTurn(outcome, id, earlier, labels);
        }

        var (tenant, agentType, key) = turn.To;
        work.Execute(
            $"""
            INSERT INTO conversation (id, tenant, team, agent_type, key, last_turn, labels, created_at, active_at)
            VALUES ({id}, {tenant}, '', {agentType}, {key}, {last + 1}, {JsonSerializer.Serialize(labels)}, {Sql.Now}, {Sql.Now})
            ON CONFLICT (id) DO UPDATE SET last_turn = excluded.last_turn, labels = excluded.labels, active_at = excluded.active_at
            """
        );
        work.Execute(
            $"""
            INSERT INTO conversation_turn (conversation_id, number, run_id, message_id, input, sent_at)
            VALUES ({id}, {last + 1}, {turn.RunId}, {turn.MessageId}, {turn.Input}, {Sql.Now})
            """
        );
        return new SentTurn(outcome, id, turn.RunId, labels);
    }

    public override async Task<IReadOnlyList<Guid>?> DeleteAsync(IUnitOfWork work, ConversationKey key, CancellationToken cancellationToken)
    {
        if (
            await work.QueryAsync($"DELETE FROM conversation WHERE {Is(key)} RETURNING id", row => row.Id("id"), cancellationToken)
            is not [var id]
        )
        {
            return null;
        }

        var runs = await work.QueryAsync(
            $"SELECT run_id FROM conversation_turn WHERE conversation_id = {id} AND status = 'open' AND admitted",
            row => row.Id("run_id"),
            cancellationToken
        );
        work.Execute($"DELETE FROM conversation_turn WHERE conversation_id = {id}");
        return runs;
    }

    public override Statement Propose(SqlDialect sql, StepClaim claim, TurnChanges changes) =>
        sql.Statement(
            $"""
            UPDATE conversation_turn SET attempt = {claim.Command.Attempt}, added = {changes.Added}, replaces = {changes.Replaces}, state = {changes.State}
            WHERE run_id = {claim.Command.RunId} AND status = 'open' AND COALESCE(attempt, 0) <= {claim.Command.Attempt}
            """
        );

    protected override Sql Read(ConversationKey key, int after, int before, int limit, bool newest) =>
        $"""
            SELECT t.conversation_id, t.number, t.run_id, t.message_id, t.status, t.input, t.reply, t.sent_at, t.ended_at, c.settled_turn
            FROM conversation c JOIN conversation_turn t ON t.conversation_id = c.id
            WHERE {Is(key)} AND t.number < {before}
              AND t.number > max({after}, CASE WHEN {newest} THEN min({before} - 1, c.last_turn) - {limit} ELSE 0 END)
            ORDER BY t.number LIMIT {limit}
            """;

    protected override Sql Load(StepCommand command) => Before(command.RunId, $"t.number = c.settled_turn + 1");

    private static Sql Is(ConversationKey key) =>
        $"tenant = {key.Tenant} AND team = '' AND agent_type = {key.AgentType} AND key = {key.Key}";
}
