using System.Text;
using System.Text.Json;
using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Sagas.Erasure;

/// <summary>Erases what hosts have stored for a tree: its runs, their history and feed, and their messages.</summary>
internal static class RunErasure
{
    /// <summary>The kind of a row of <c>erasure</c> whose id is the digest of a message id. No conversation takes that message id again.</summary>
    public const string MessageKind = "message";

    public static async Task EraseAsync(IUnitOfWork work, ErasureTree tree, CancellationToken cancellationToken)
    {
        foreach (var id in tree.Ids)
        {
            foreach (var change in await ChangesAsync(work, id, cancellationToken))
                work.Execute(change);
        }

        var conversations = await work.QueryAsync(ConversationsOf(tree.Runs), row => row.Id("conversation_id"), cancellationToken);
        await ConversationStore.Of(work.Dialect).RemoveAsync(work, conversations, cancellationToken);

        Sql these = $"{tree.Ids:in}";
        Sql isText = $"run_id {these} AND type IN ('text', 'replaced', 'dropped', 'expired')";
        Sql[] statements =
        [
            $"""
                INSERT INTO coordination.erasure (id, kind, tenant, root_id, erased_at, sealed)
                SELECT message, {MessageKind}, {tree.Tenant}, {tree.RootId}, {Sql.Now}, TRUE
                FROM (SELECT DISTINCT message FROM coordination.conversation_tombstone WHERE run_id {these}) AS d
                WHERE NOT EXISTS (SELECT 1 FROM coordination.erasure e WHERE e.id = d.message)
                """,
            $"DELETE FROM coordination.conversation_tombstone WHERE run_id {these}",
            $"DELETE FROM coordination.run_step WHERE run_id {these}",
            $"DELETE FROM coordination.run_message WHERE run_id {these}",
            $"DELETE FROM coordination.run_label WHERE run_id {these}",
            $"DELETE FROM coordination.stored_body WHERE run_id {these}",
            $"DELETE FROM coordination.outbox WHERE group_id {these} AND token IS NOT NULL",
            $"DELETE FROM coordination.redelivery WHERE message_id IN (SELECT message_id FROM coordination.dead_letter WHERE group_id {these})",
            $"DELETE FROM coordination.dead_letter WHERE group_id {these}",
            $"UPDATE coordination.run_rejection SET problems = '[]' WHERE run_id {these}",
            $"UPDATE coordination.run_rerun SET requested_by = {Erased.Text} WHERE run_id {these}",
            $"UPDATE coordination.fleet_stop SET note = NULL WHERE run_id {these}",
                // The last event of a step's text stays as a gap, so that the feed never uses a position twice.
                $"""
                DELETE FROM coordination.feed_event WHERE {isText}
                  AND (run_id, seq) NOT IN (SELECT run_id, max(seq) FROM coordination.feed_event WHERE {isText} GROUP BY run_id, step_id)
                """,
            $"UPDATE coordination.feed_event SET type = 'expired' WHERE {isText}",
            $"UPDATE coordination.feed_event SET text = NULL, name = CASE WHEN name IS NOT NULL THEN {Erased.Text} END WHERE run_id {these}",
        ];
        foreach (var statement in statements)
            work.Execute(statement);
        // The dead letter of a ballot without a run names the ballot only in its body.
        foreach (var ballot in tree.Ballots.Select(id => Encoding.UTF8.GetBytes(id.ToString())))
        {
            var position = work.Dialect.IsSqlite ? (Sql)$"instr(body, {ballot})" : (Sql)$"position({ballot} IN body)";
            work.Execute($"DELETE FROM coordination.dead_letter WHERE group_id IS NULL AND {position} > 0");
        }
    }

    public static Sql ConversationsOf(IEnumerable<Guid> runs) =>
        $"SELECT DISTINCT conversation_id FROM coordination.conversation_turn WHERE run_id {runs:in}";

    /// <summary>Returns the statements that erase a run's row and history; none if the id has no run.</summary>
    private static async Task<IReadOnlyList<Sql>> ChangesAsync(IUnitOfWork work, Guid id, CancellationToken cancellationToken)
    {
        var runs = await work.QueryAsync(
            $"SELECT plan, steps, ending FROM coordination.whole_run WHERE run_id = {id}",
            row => EraseRun(id, row),
            cancellationToken
        );
        if (runs is not [var run])
            return [];
        var history = await work.QueryAsync(
            $"SELECT seq, data FROM coordination.run_history WHERE run_id = {id} AND data IS NOT NULL",
            row => EraseEntry(id, row),
            cancellationToken
        );
        Sql entry = $"""
            INSERT INTO coordination.run_history (run_id, seq, at, type, message_id)
            SELECT run_id, history_count, {Sql.Now}, {HistoryEvents.Erased}, {Guid.CreateVersion7()} FROM coordination.run WHERE run_id = {id}
            """;
        return [run, .. history.OfType<Sql>(), entry];
    }

    private static Sql EraseRun(Guid id, Row row)
    {
        var json = RunJson.Default;
        var plan = JsonSerializer.Serialize(ErasedRun.Of(RecentPlans.Read(row.Text("plan"))), json.RunPlan);
        var steps = JsonSerializer.Serialize(
            [.. RunSaga.ReadSteps(row.Text("steps"), content: null).Select(ErasedRun.Of)],
            json.ImmutableArrayStepState
        );
        var ending = row.TextOrNull("ending") is { } stored
            ? JsonSerializer.Serialize(ErasedRun.Of(JsonSerializer.Deserialize(stored, json.RunEnding)!), json.RunEnding)
            : null;
        // The new version makes a host that has read the run before decide again.
        return $"""
            UPDATE coordination.run SET version = version + 1, lock_version = lock_version + 1, history_count = history_count + 1,
              plan = {plan}, steps = {steps}, ending = {ending}, requester = {Erased.Text},
              parent_call = CASE WHEN parent_call IS NOT NULL THEN {Erased.Text} END,
              content = NULL, outputs = NULL, business_scope = NULL, fairness_key = NULL, locks = NULL
            WHERE run_id = {id}
            """;
    }

    private static Sql? EraseEntry(Guid id, Row row)
    {
        var (stored, json) = (row.Text("data"), RunJson.Default.IReadOnlyDictionaryStringString);
        var data = JsonSerializer.Serialize(ErasedRun.Of(JsonSerializer.Deserialize(stored, json)!), json);
        if (data == stored)
            return null;
        return $"UPDATE coordination.run_history SET data = {data} WHERE run_id = {id} AND seq = {row.Int("seq")}";
    }
}
