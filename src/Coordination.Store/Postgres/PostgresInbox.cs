using Npgsql;
using NpgsqlTypes;

namespace Coordination.Store;

/// <summary>The commands that put messages into the inbox, one or many at once.</summary>
internal static class PostgresInbox
{
    // DO NOTHING waits for a concurrent transaction with the same key, so exactly one of several concurrent duplicates proceeds.
    private const string InsertText =
        "INSERT INTO coordination.inbox (bucket, consumer_id, message_id, received_at) VALUES ($1, $2, $3, clock_timestamp()) ON CONFLICT DO NOTHING";

    private const string InsertReturning = InsertText + " RETURNING 1";

    private static readonly string InsertGuarded = PostgresBinding.Guarded(InsertText);

    private const string InsertManyText =
        "INSERT INTO coordination.inbox (bucket, consumer_id, message_id, received_at) "
        + "SELECT b, c, m, clock_timestamp() FROM unnest($1, $2, $3) AS u(b, c, m) ON CONFLICT DO NOTHING RETURNING consumer_id, message_id";

    private const string InsertManyGuarded =
        "WITH guarded AS (" + InsertManyText + ") SELECT 1/(CASE count(*) WHEN cardinality($1) THEN 1 ELSE 0 END) FROM guarded";

    private const string FindText = """
        SELECT k.m FROM unnest(@buckets, @consumers, @messages) AS k(b, c, m)
        CROSS JOIN LATERAL (SELECT FROM coordination.inbox WHERE bucket = k.b AND consumer_id = k.c AND message_id = k.m LIMIT 1) AS found
        """;

    /// <summary>Builds a query for the message ids of those keys that the inbox has.</summary>
    public static Statement Find(IReadOnlyList<InboxKey> keys) =>
        new(
            FindText,
            ("buckets", keys.Select(key => InboxBucket.Of(key.MessageId)).ToArray(), ColumnKind.Int32),
            ("consumers", keys.Select(key => key.ConsumerId).ToArray(), ColumnKind.Uuid),
            ("messages", keys.Select(key => key.MessageId).ToArray(), ColumnKind.Uuid)
        );

    /// <summary>Inserts one key. On a duplicate, the guarded form fails and the unguarded form returns no row.</summary>
    public static NpgsqlBatchCommand Insert(InboxKey key, bool guarded)
    {
        var command = new NpgsqlBatchCommand(guarded ? InsertGuarded : InsertReturning);
        command.Parameters.Add(
            new NpgsqlParameter<int> { TypedValue = InboxBucket.Of(key.MessageId), NpgsqlDbType = NpgsqlDbType.Integer }
        );
        command.Parameters.Add(new NpgsqlParameter<Guid> { TypedValue = key.ConsumerId, NpgsqlDbType = NpgsqlDbType.Uuid });
        command.Parameters.Add(new NpgsqlParameter<Guid> { TypedValue = key.MessageId, NpgsqlDbType = NpgsqlDbType.Uuid });
        return command;
    }

    /// <summary>
    /// Any number of keys with one statement. Guarded it fails with division_by_zero when one of them is a duplicate, also of another in the list; otherwise
    /// it returns <c>consumer_id, message_id</c> of those that are new, in no particular order.
    /// </summary>
    public static NpgsqlBatchCommand InsertMany(IReadOnlyList<InboxKey> keys, bool guarded)
    {
        // Sort the keys, so that transactions with overlapping keys lock them in the same order and cannot deadlock.
        var sorted = keys.ToArray();
        Array.Sort(
            sorted,
            static (a, b) => a.MessageId.CompareTo(b.MessageId) is not 0 and var order ? order : a.ConsumerId.CompareTo(b.ConsumerId)
        );
        var (buckets, consumers, messages) = (new int[sorted.Length], new Guid[sorted.Length], new Guid[sorted.Length]);
        for (var i = 0; i < sorted.Length; i++)
        {
            buckets[i] = InboxBucket.Of(sorted[i].MessageId);
            consumers[i] = sorted[i].ConsumerId;
            messages[i] = sorted[i].MessageId;
        }

        var command = new NpgsqlBatchCommand(guarded ? InsertManyGuarded : InsertManyText);
        command.Parameters.Add(
            new NpgsqlParameter<int[]> { TypedValue = buckets, NpgsqlDbType = NpgsqlDbType.Array | NpgsqlDbType.Integer }
        );
        command.Parameters.Add(
            new NpgsqlParameter<Guid[]> { TypedValue = consumers, NpgsqlDbType = NpgsqlDbType.Array | NpgsqlDbType.Uuid }
        );
        command.Parameters.Add(
            new NpgsqlParameter<Guid[]> { TypedValue = messages, NpgsqlDbType = NpgsqlDbType.Array | NpgsqlDbType.Uuid }
        );
        return command;
    }
}
