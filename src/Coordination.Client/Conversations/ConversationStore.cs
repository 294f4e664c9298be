using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// What clients and workers do in the tables <c>conversation</c> and <c>conversation_turn</c>. The current turn is the one after
/// <c>settled_turn</c>.
/// </summary>
internal abstract class ConversationStore
{
    private static readonly ConversationStore Postgres = new PostgresConversationStore();
    private static readonly ConversationStore Sqlite = new SqliteConversationStore();

    public static ConversationStore Of(SqlDialect sql) => sql.IsSqlite ? Sqlite : Postgres;

    /// <summary>Returns what a run's turn began with; null if the run is no turn or that history was replaced. A team's login has no right to it.</summary>
    public static async Task<TurnStart?> BeforeAsync(IUnitOfWork work, Guid runId, CancellationToken cancellationToken) =>
        StartOf(
            await work.QueryAsync(
                Before(runId, $"t.number > c.history_from AND t.number <= c.settled_turn + 1"),
                ReadPart,
                cancellationToken
            )
        );

    /// <summary>Numbers and stores a turn. The conversation stays locked until the unit of work ends, which must commit only a stored or unaccepted turn.</summary>
    public abstract Task<SentTurn> SendAsync(IUnitOfWork work, NewTurn turn, CancellationToken cancellationToken);

    /// <summary>Gives a rejected turn of the same message other ids, so that the message can be sent again. Returns whether there was one.</summary>
    public abstract Task<bool> ReleaseAsync(IUnitOfWork work, NewTurn turn, CancellationToken cancellationToken);

    /// <summary>
    /// Deletes a conversation, and returns the runs to cancel; null if it does not exist. The host rejects the submissions that are still in
    /// transit.
    /// </summary>
    public abstract Task<IReadOnlyList<Guid>?> DeleteAsync(IUnitOfWork work, ConversationKey key, CancellationToken cancellationToken);

    /// <summary>Deletes conversations with their budgets, for a host or an operator. Each turn leaves a tombstone, by which its message is recognized if it is sent again.</summary>
    public async Task RemoveAsync(IUnitOfWork work, IReadOnlyList<Guid> ids, CancellationToken cancellationToken)
    {
        await LeaveTombstonesAsync(work, ids, cancellationToken);
        work.Execute($"DELETE FROM coordination.conversation WHERE id {ids:in}");
        work.Execute($"DELETE FROM coordination.conversation_turn WHERE conversation_id {ids:in}");
    }

    /// <summary>
    /// Remembers a turn that a restore has lost, so that its message only queues when it is sent again. The mark is a tombstone of no run, whose
    /// <c>message</c> is the turn's run id.
    /// </summary>
    public static Sql MarkLost(Guid runId)
    {
        var none = Guid.NewGuid();
        return $"""
            INSERT INTO coordination.conversation_tombstone (run_id, first_run_id, message, input_hash, ended_at)
            SELECT {none}, {none}, {runId}, '', {Sql.Now}
            WHERE NOT EXISTS (SELECT 1 FROM coordination.conversation_tombstone WHERE message = {runId})
            """;
    }

    /// <summary>Returns the history and the state for an attempt; null unless its run is the current turn of a conversation.</summary>
    public async Task<TurnStart?> LoadAsync(IUnitOfWork work, StepClaim claim, CancellationToken cancellationToken) =>
        StartOf(await work.QueryAsync(Load(claim.Command), ReadPart, cancellationToken));

    /// <summary>Stores an attempt's changes in the commit of its reply. The host adopts them if it completes the run with that reply.</summary>
    public abstract Statement Propose(SqlDialect sql, StepClaim claim, TurnChanges changes);

    /// <summary>Returns the oldest or the newest turns between two numbers, in their order.</summary>
    public Task<IReadOnlyList<StoredTurn>> ReadAsync(
        IUnitOfWorkFactory units,
        ConversationKey key,
        int after,
        int before,
        int limit,
        bool newest,
        CancellationToken cancellationToken
    ) =>
        units.QueryAsync(
            Read(key, after, before, limit, newest),
            row => new StoredTurn(
                row.Id("conversation_id"),
                row.Int("number"),
                row.Id("run_id"),
                row.Text("message_id"),
                StatusOf(row),
                row.Text("input"),
                row.TextOrNull("reply"),
                row.Time("sent_at"),
                row.TimeOrNull("ended_at")
            ),
            cancellationToken
        );

    /// <summary>Builds the query of <see cref="ConversationHead.ReadAsync"/>, for a JSON array of [tenant, agent type, key].</summary>
    public abstract Sql Heads(string keys);

    protected abstract Task LeaveTombstonesAsync(IUnitOfWork work, IReadOnlyList<Guid> ids, CancellationToken cancellationToken);

    protected abstract Sql Read(ConversationKey key, int after, int before, int limit, bool newest);

    protected abstract Sql Load(StepCommand command);

    /// <summary>
    /// Selects the parts of the history before a run's turn <c>t</c> of the conversation <c>c</c>, and last the turn with the state as its content.
    /// </summary>
    protected static Sql Before(Guid runId, Sql condition) =>
        $"""
            WITH turn AS (
              SELECT t.number, c.id, c.key, c.state, c.state_turn, c.history_from
              FROM coordination.conversation_turn t JOIN coordination.conversation c ON c.id = t.conversation_id
              WHERE t.run_id = {runId} AND t.admitted AND {condition})
            SELECT number, state AS content, id, key, state_turn >= number AS is_gone FROM turn
            UNION ALL
            SELECT p.number, p.added, NULL, NULL, FALSE FROM turn JOIN coordination.conversation_turn p ON p.conversation_id = turn.id
            WHERE p.number >= turn.history_from AND p.number < turn.number AND p.added IS NOT NULL
            ORDER BY 1
            """;

    private static (string? Content, TurnStart? Turn) ReadPart(Row row) =>
        (
            row.TextOrNull("content"),
            row.IdOrNull("id") is { } id
                ? new TurnStart(id, row.Text("key"), row.Int("number"), [], null) { StateIsGone = row.Bool("is_gone") }
                : null
        );

    private static TurnStart? StartOf(IReadOnlyList<(string? Content, TurnStart? Turn)> rows) =>
        rows is [.., (var state, { } turn)]
            ? turn with
            {
                Parts = [.. rows.SkipLast(1).Select(row => row.Content!)],
                State = turn.StateIsGone ? null : state,
            }
            : null;

    private static TurnStatus StatusOf(Row row) =>
        row.Text("status") is not "open" and var ended ? Enum.Parse<TurnStatus>(ended, ignoreCase: true)
        : row.Int("number") == row.Int("settled_turn") + 1 ? TurnStatus.Running
        : TurnStatus.Queued;
}
