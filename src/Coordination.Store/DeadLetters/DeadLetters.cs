using Coordination.Contracts;

namespace Coordination.Store;

internal sealed partial class DeadLetters(IUnitOfWorkFactory units) : IDeadLetters
{
    // A literal, so that the partial indexes of open dead letters apply.
    private static readonly Sql Open = Sql.Raw($"'{LetterState.Open}'");
    private static readonly Sql MessageColumns = Sql.Raw(StoredMessage.Columns);
    private static readonly Sql Writer = Sql.Of(dialect => dialect.HasRoles ? "written_by" : "NULL");

    private readonly SqlDialect sql = units.Dialect;

    private static Sql Columns =>
        $"""
            id, direction, endpoint, reason, detail, parked_at, attempts, state, failures, replaces, replaced_by, settled_at, settled_by,
            settled_because, {Writer} AS writer, {MessageColumns}
            """;

    public async Task ParkAsync(ParkedMessage message, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        await using var work = units.Create(alone: true);
        if (await ErasedSubject.FindAsync(work, message.Message.Body, cancellationToken) is { } erased)
        {
            // A trigger removes the content of a letter whose group is erased.
            message = message with
            {
                Message = message.Message with { GroupId = erased },
            };
        }

        var past = await PastAsync(work, message, cancellationToken);
        var failures = past.Failures.Then([.. message.Failures.Select(fresh => Dated(fresh, past.Now))]);
        work.Execute(Insert(message, failures, past.Letter));
        if (past.Letter is { } earlier)
        {
            work.Execute(Succeed(earlier, message));
        }

        if (sql.IsEmbedded)
        {
            work.Execute(Settlement.Of(sql, message.Message.MessageId, message.Endpoint));
        }

        await work.CommitAsync(cancellationToken);
    }

    public Task<IReadOnlyList<DeadLetter>> ListAsync(LetterFilter filter, int limit, CancellationToken cancellationToken = default) =>
        CallerContext.Leave(() => ReadAsync($"{Matching(filter)} ORDER BY id DESC LIMIT {limit}", cancellationToken));

    public Task<IReadOnlyList<long>> IdsAsync(LetterFilter filter, int limit, CancellationToken cancellationToken = default) =>
        CallerContext.Leave(() =>
            units.QueryAsync(
                $"SELECT id FROM coordination.dead_letter WHERE {Matching(filter)} ORDER BY id LIMIT {limit}",
                row => row.Long("id"),
                cancellationToken
            )
        );

    public async Task<DeadLetter?> FindAsync(long id, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        var rows = await ReadAsync($"id = {id}", cancellationToken);
        return rows.Count == 0 ? null : rows[0];
    }

    public async Task<int> CountRedeliveryAsync(InboxKey key, CancellationToken cancellationToken = default)
    {
        await CallerContext.Leave();
        await using var work = units.Create(alone: true);
        // The upsert locks the row, so that the list can be read and written back.
        var (count, failures, now) = (
            await work.QueryAsync(
                $"""
                INSERT INTO coordination.redelivery AS r (consumer_id, message_id, count, at) VALUES ({key.ConsumerId}, {key.MessageId}, 1, {Sql.Now})
                ON CONFLICT (consumer_id, message_id) DO UPDATE SET count = r.count + 1, at = excluded.at RETURNING count, failures, at
                """,
                row => (row.Int("count"), AttemptList.Read(row.TextOrNull("failures")), row.Time("at")),
                cancellationToken
            )
        )[0];
        var unfinished = new FailedAttempt
        {
            Number = 1,
            At = now,
            Code = ReasonCode.InDoubt,
            Text = "Redelivered: the previous delivery did not finish.",
        };
        var all = AttemptList.Write(failures.Then([unfinished]));
        work.Execute(
            $"UPDATE coordination.redelivery SET failures = {all} WHERE consumer_id = {key.ConsumerId} AND message_id = {key.MessageId}"
        );
        await work.CommitAsync(cancellationToken);
        return count;
    }

    /// <summary>Loads the failures of earlier deliveries, and the retried dead letter if this message was parked before.</summary>
    private static async Task<(DateTimeOffset Now, IReadOnlyList<FailedAttempt> Failures, long? Letter)> PastAsync(
        IUnitOfWork work,
        ParkedMessage message,
        CancellationToken cancellationToken
    )
    {
        var (key, retried) = (RedeliveryKey.Of(message.Endpoint, message.Message.MessageId), Sql.Raw($"'{LetterState.Retried}'"));
        var rows = await work.QueryAsync(
            $"""
            SELECT {Sql.Now} AS now, letter.id, letter.failures,
                (SELECT r.failures FROM coordination.redelivery r
                  WHERE r.consumer_id = {key.ConsumerId} AND r.message_id = {message.Message.MessageId}) AS redeliveries
            FROM (SELECT 1 AS one) always LEFT JOIN (
                SELECT id, failures FROM coordination.dead_letter WHERE message_id = {message.Message.MessageId} AND direction = 'in'
                    AND endpoint = {message.Endpoint} AND state = {retried} ORDER BY id DESC LIMIT 1) letter ON 1 = 1
            """,
            row =>
                (
                    row.Time("now"),
                    AttemptList.Read(row.TextOrNull("failures")).Then(AttemptList.Read(row.TextOrNull("redeliveries"))),
                    row.LongOrNull("id")
                ),
            cancellationToken
        );
        return rows[0];
    }

    private static FailedAttempt Dated(FreshFailure fresh, DateTimeOffset now) =>
        new()
        {
            Number = fresh.Number,
            At = now - fresh.Ago,
            Code = fresh.Code,
            Error = fresh.Error,
            Text = fresh.Text,
        };

    private static Sql Insert(ParkedMessage parked, IReadOnlyList<FailedAttempt> failures, long? earlier)
    {
        var (message, attempts) = (parked.Message, Math.Max(parked.Attempts, AttemptList.Count(failures)));
        return $"""
            INSERT INTO coordination.dead_letter (direction, endpoint, reason, detail, parked_at, attempts, state, failures, replaces, {MessageColumns})
            VALUES ('in', {parked.Endpoint}, {parked.Reason}, {parked.Detail}, {Sql.Now}, {attempts}, {Open}, {AttemptList.Write(failures)},
                {earlier}, {message.MessageId}, {message.GroupId}, {message.MessageType}, {message.Destination}, {message.ContentType},
                {message.Body}, {MessageMeta.Write(message)}, {message.Mandatory}, {message.ExpiresAt})
            ON CONFLICT (direction, endpoint, message_id) WHERE state = {Open} DO NOTHING
            """;
    }

    /// <summary>Links the retried dead letter to the new one that replaces it.</summary>
    private static Sql Succeed(long earlier, ParkedMessage parked) =>
        $"""
            UPDATE coordination.dead_letter SET replaced_by = (SELECT id FROM coordination.dead_letter
              WHERE direction = 'in' AND endpoint = {parked.Endpoint} AND message_id = {parked.Message.MessageId} AND state = {Open})
            WHERE id = {earlier}
            """;

    private static Sql Matching(LetterFilter filter) =>
        $"""
            1 = 1 {Sql.If(!filter.Settled, $"AND state = {Open}")}
            {Sql.If(filter.Reason is not null, $"AND reason = {filter.Reason}")}
            {Sql.If(filter.GroupId is not null, $"AND group_id = {filter.GroupId}")}
            {Sql.If(filter.MessageType is not null, $"AND message_type = {filter.MessageType}")}
            """;

    private Task<IReadOnlyList<DeadLetter>> ReadAsync(Sql condition, CancellationToken cancellationToken) =>
        units.QueryAsync(
            sql.Statement($"SELECT {Columns} FROM coordination.dead_letter WHERE {condition}"),
            reader => Read(new Row(sql, reader), StoredMessage.Read(reader, sql, reader.GetOrdinal("message_id"))),
            cancellationToken
        );

    private static DeadLetter Read(Row row, OutgoingMessage message) =>
        new()
        {
            Id = row.Long("id"),
            Direction = row.Text("direction"),
            Endpoint = row.Text("endpoint"),
            Reason = row.Text("reason"),
            Detail = row.Text("detail"),
            ParkedAt = row.Time("parked_at"),
            Attempts = row.Int("attempts"),
            State = row.Text("state"),
            Failures = AttemptList.Read(row.TextOrNull("failures")),
            Replaces = row.LongOrNull("replaces"),
            ReplacedBy = row.LongOrNull("replaced_by"),
            SettledAt = row.TimeOrNull("settled_at"),
            SettledBy = row.TextOrNull("settled_by"),
            SettledBecause = row.TextOrNull("settled_because"),
            Message = Authored(message, row.TextOrNull("writer")),
        };

    /// <summary>A team can write any message into a dead letter, so the message stays that team's when it is retried.</summary>
    private static OutgoingMessage Authored(OutgoingMessage message, string? writer) =>
        writer is not null && Team.IsLogin(writer)
            ? Team.With(Team.SentBy(message.Headers.ContainsKey(Team.Header) ? writer : null, message), Team.AuthorHeader, writer)
            : message;
}
