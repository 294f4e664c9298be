using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>Applies <see cref="ConversationRules"/> in this process. SQLite has one writer and no logins.</summary>
internal sealed class SqliteConversationStore : ConversationStore
{
    private const string DeletedBeforeStart =
        """[{"code":"ADMISSION_DENIED","path":"runId","message":"The conversation was deleted before the turn had started."}]""";

    public override async Task<SentTurn> SendAsync(IUnitOfWork work, NewTurn turn, CancellationToken cancellationToken)
    {
        var message = TurnIdentity.MessageOf(turn.To, team: "", turn.MessageId);
        var runId = TurnIdentity.RunOf(message, turn.InputHashes[0]);
        var found = await work.QueryAsync(
            $"""
            SELECT c.id, c.last_turn, c.labels, t.run_id, t.input, t.status = 'open' AND NOT t.admitted AS is_unaccepted,
              (SELECT count(*) FROM conversation_turn o WHERE o.conversation_id = c.id AND o.number > c.settled_turn AND o.status = 'open') AS backlog
            FROM conversation c LEFT JOIN conversation_turn t ON t.conversation_id = c.id AND t.message_id = {turn.MessageId}
            WHERE {Is(turn.To)}
            """,
            row => (row.Id("id"), row.Int("last_turn"), row.Texts("labels"), row.Int("backlog"), Repeated(row, turn, runId)),
            cancellationToken
        );
        var (id, last, known, backlog, earlier) = found is [var one] ? one : (Guid.NewGuid(), 0, [], 0, null);
        if ((earlier ?? await RemovedAsync(work, turn, message, runId, cancellationToken)) is { } repeated)
        {
            return repeated;
        }

        List<string> labels = [.. known.Union(turn.Labels, StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        var outcome =
            labels.Count > ConversationRules.MaxLabels ? SentTurn.TooManyLabels
            : backlog >= ConversationRules.MaxOpenTurns ? SentTurn.Backlog
            : SentTurn.Stored;
        if (outcome != SentTurn.Stored)
        {
            return new SentTurn(outcome, id, null, labels);
        }

        var open = turn.WhenBusy == WhenBusy.Queue ? [] : await InTheWayAsync(work, id, runId, cancellationToken);
        if (turn.WhenBusy == WhenBusy.Refuse && open is [var oldest, ..])
        {
            return new SentTurn(SentTurn.Busy, id, oldest.RunId, labels) { OpenTurn = oldest.Number };
        }

        List<Guid> toCancel = [.. open.Where(other => !other.IsInterrupted).Select(other => other.RunId)];
        if (toCancel.Count > 0)
        {
            work.Execute($"UPDATE conversation_turn SET interrupted = TRUE WHERE run_id {toCancel:in}");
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
            INSERT INTO conversation_turn (conversation_id, number, run_id, message_id, input, submission, sent_at)
            VALUES ({id}, {last + 1}, {runId}, {turn.MessageId}, {turn.Input}, {turn.Submission}, {Sql.Now})
            """
        );
        if (turn.Budget is { } budget)
        {
            SetBudget(work, id, budget);
        }

        return new SentTurn(outcome, id, runId, labels) { ToCancel = toCancel };
    }

    public override async Task<bool> ReleaseAsync(IUnitOfWork work, NewTurn turn, CancellationToken cancellationToken)
    {
        var found = await work.QueryAsync(
            $"""
            SELECT t.run_id FROM conversation c JOIN conversation_turn t ON t.conversation_id = c.id
            WHERE {Is(turn.To)} AND t.message_id = {turn.MessageId} AND t.status = 'rejected'
            """,
            row => row.Id("run_id"),
            cancellationToken
        );
        if (found is not [var rejected])
        {
            return false;
        }

        var renamed = Guid.NewGuid();
        Sql messageId = $"substr(message_id, 1, 150) || {$" ({renamed})"}";
        // The next query must see the change, so it is not left for the commit.
        await work.QueryAsync(
            $"UPDATE conversation_turn SET run_id = {renamed}, message_id = {messageId} WHERE run_id = {rejected}",
            _ => 1,
            cancellationToken
        );
        work.Execute($"UPDATE run_rejection SET run_id = {renamed} WHERE run_id = {rejected}");
        return true;
    }

    public override async Task<IReadOnlyList<Guid>?> DeleteAsync(IUnitOfWork work, ConversationKey key, CancellationToken cancellationToken)
    {
        if (await work.QueryAsync($"SELECT id FROM conversation WHERE {Is(key)}", row => row.Id("id"), cancellationToken) is not [var id])
        {
            return null;
        }

        var runs = await work.QueryAsync(
            $"SELECT run_id FROM conversation_turn WHERE conversation_id = {id} AND status = 'open' AND admitted",
            row => row.Id("run_id"),
            cancellationToken
        );
        await RemoveAsync(work, [id], cancellationToken);
        return runs;
    }

    public override Statement Propose(SqlDialect sql, StepClaim claim, TurnChanges changes) =>
        sql.Statement(
            $"""
            UPDATE conversation_turn SET attempt = {claim.Command.Attempt}, added = {changes.Added}, replaces = {changes.Replaces}, state = {changes.State}
            WHERE run_id = {claim.Command.RunId} AND status = 'open' AND COALESCE(attempt, 0) <= {claim.Command.Attempt}
            """
        );

    protected override async Task LeaveTombstonesAsync(IUnitOfWork work, IReadOnlyList<Guid> ids, CancellationToken cancellationToken)
    {
        var turns = await work.QueryAsync(
            $"""
            SELECT c.tenant, c.agent_type, c.key, t.message_id, t.run_id, t.input, t.ended_at,
              first_value(t.run_id) OVER (PARTITION BY c.id ORDER BY t.number) AS first_run_id, t.status = 'open' AND NOT t.admitted AS is_unaccepted
            FROM conversation c JOIN conversation_turn t ON t.conversation_id = c.id WHERE c.id {ids:in}
            """,
            row =>
                (
                    row.Id("run_id"),
                    TurnIdentity.MessageOf(
                        new(row.Text("tenant"), row.Text("agent_type"), row.Text("key")),
                        team: "",
                        row.Text("message_id")
                    ),
                    TurnIdentity.KeyOf(row.Text("agent_type"), row.Text("key")),
                    InputIdentity.HashOf(row.Text("input")),
                    row.TimeOrNull("ended_at"),
                    row.Id("first_run_id"),
                    row.Bool("is_unaccepted") ? row.Text("tenant") : null
                ),
            cancellationToken
        );
        work.Execute($"DELETE FROM budget WHERE id {ids.Select(BudgetRules.OfConversation):in}");
        foreach (var (runId, message, key, inputHash, endedAt, firstRunId, tenantIfUnaccepted) in turns)
        {
            work.Execute(
                $"""
                INSERT INTO conversation_tombstone (run_id, first_run_id, message, input_hash, ended_at, key_digest)
                VALUES ({runId}, {firstRunId}, {message}, {inputHash}, COALESCE({endedAt}, {Sql.Now}), {key}) ON CONFLICT DO NOTHING
                """
            );
            if (tenantIfUnaccepted is not null)
            {
                // A submission that is lost would never be rejected, and its caller would wait in vain.
                work.Execute(
                    $"""
                    INSERT INTO run_rejection (message_id, run_id, tenant, at, reason, problems)
                    VALUES ({Guid.NewGuid()}, {runId}, {tenantIfUnaccepted}, {Sql.Now}, 'ADMISSION_DENIED', {DeletedBeforeStart})
                    """
                );
            }
        }
    }

    public override Sql Heads(string keys) =>
        $"""
            SELECT k.key AS place, c.id, c.last_turn, c.settled_turn FROM json_each({keys}) k CROSS JOIN conversation c
            WHERE c.tenant = k.value ->> 0 AND c.team = '' AND c.agent_type = k.value ->> 1 AND c.key = k.value ->> 2
            """;

    protected override Sql Read(ConversationKey key, int after, int before, int limit, bool newest) =>
        $"""
            SELECT t.conversation_id, t.number, t.run_id, t.message_id, t.status, t.input, t.reply, t.sent_at, t.ended_at, c.settled_turn
            FROM conversation c JOIN conversation_turn t ON t.conversation_id = c.id
            WHERE {Is(key)} AND t.number < {before}
              AND t.number > max({after}, CASE WHEN {newest} THEN min({before} - 1, c.last_turn) - {limit} ELSE 0 END)
            ORDER BY t.number LIMIT {limit}
            """;

    protected override Sql Load(StepCommand command) => Before(command.RunId, $"t.number = c.settled_turn + 1");

    /// <summary>Returns the open turns, the oldest first. A message that a restore has lost finds none, because they may be later ones.</summary>
    private static ValueTask<IReadOnlyList<(int Number, Guid RunId, bool IsInterrupted)>> InTheWayAsync(
        IUnitOfWork work,
        Guid id,
        Guid runId,
        CancellationToken cancellationToken
    ) =>
        work.QueryAsync(
            $"""
            SELECT number, run_id, interrupted FROM conversation_turn
            WHERE conversation_id = {id} AND status = 'open' AND NOT EXISTS (SELECT 1 FROM conversation_tombstone WHERE message = {runId})
            ORDER BY number
            """,
            row => (row.Int("number"), row.Id("run_id"), row.Bool("interrupted")),
            cancellationToken
        );

    private static void SetBudget(IUnitOfWork work, Guid id, ConversationBudget budget)
    {
        work.Execute(
            $"""
            INSERT INTO budget (id, mode, is_strict, limit_usd, limit_tokens,
              spent_usd, spent_tokens, reserved_usd, reserved_tokens, unknown_calls, revision, changed_at, changed_by)
            SELECT {BudgetRules.OfConversation(id)}, {budget.Mode}, {budget.IsStrict}, {budget.Usd}, {budget.Tokens},
              0, 0, 0, 0, 0, {Sql.Now}, {Sql.Now}, 'a message'
            FROM conversation c WHERE c.id = {id} AND c.budget IS NOT {budget.Terms}
            ON CONFLICT (id) DO UPDATE SET mode = excluded.mode, is_strict = excluded.is_strict, limit_usd = excluded.limit_usd,
              limit_tokens = excluded.limit_tokens, revision = revision + 1, changed_at = excluded.changed_at, changed_by = excluded.changed_by
            """
        );
        work.Execute($"UPDATE conversation SET budget = {budget.Terms} WHERE id = {id}");
    }

    /// <summary>Returns the outcome if the conversation has a turn with the message's id.</summary>
    private static SentTurn? Repeated(Row row, NewTurn turn, Guid runId)
    {
        if (row.IdOrNull("run_id") is not { } earlier)
        {
            return null;
        }

        var isSame = earlier == runId || turn.InputHashes.Contains(InputIdentity.HashOf(row.Text("input")), StringComparer.Ordinal);
        var outcome =
            !isSame ? SentTurn.IdConflict
            : row.Bool("is_unaccepted") ? SentTurn.Unaccepted
            : SentTurn.Repeat;
        return new SentTurn(outcome, row.Id("id"), earlier, row.Texts("labels"));
    }

    /// <summary>Returns the outcome if the message was deleted or erased.</summary>
    private static async Task<SentTurn?> RemovedAsync(
        IUnitOfWork work,
        NewTurn turn,
        Guid message,
        Guid runId,
        CancellationToken cancellationToken
    )
    {
        var found = await work.QueryAsync(
            $"""
            SELECT {SentTurn.Erased} AS outcome, NULL AS run_id FROM erasure WHERE id IN ({message}, {runId})
            UNION ALL SELECT CASE WHEN EXISTS (SELECT 1 FROM run r WHERE r.run_id = d.run_id) THEN {SentTurn.Repeat} ELSE {SentTurn.Deleted} END, d.run_id
            FROM conversation_tombstone d WHERE d.message = {message} AND (d.run_id = {runId} OR d.input_hash {turn.InputHashes:in})
            """,
            row => new SentTurn(row.Text("outcome"), null, row.IdOrNull("run_id"), []),
            cancellationToken
        );
        return found is [var first, ..] ? first : null;
    }

    private static Sql Is(ConversationKey key) =>
        $"tenant = {key.Tenant} AND team = '' AND agent_type = {key.AgentType} AND key = {key.Key}";
}
