using Npgsql;

namespace Coordination.Store;

/// <summary>
/// Applies inbox retention on PostgreSQL. An expired daily partition is emptied as a whole, which takes constant time and blocks only messages
/// of that day. Rows received late are retained. Rows whose ids have no timestamp are deleted in batches.
/// </summary>
internal sealed class InboxRetention(
    IUnitOfWorkFactory units,
    RetentionOptions options,
    Func<Statement, CancellationToken, Task<long>> repeat
)
{
    /// <summary>Deletes all expired rows and returns their number, which is an estimate for emptied partitions.</summary>
    public async Task<long> SweepAsync(CancellationToken cancellationToken)
    {
        var removed = await repeat(Delete(InboxBucket.Other), cancellationToken);
        var today = await TodayAsync(cancellationToken);
        foreach (var (bucket, rows) in await InUseAsync(InboxDays.Past(today, options.Inbox), cancellationToken))
        {
            removed += InboxDays.Care(await OldAsync(bucket, cancellationToken), options.BatchSize) switch
            {
                DayCare.Delete => await repeat(Delete(bucket), cancellationToken),
                DayCare.Empty when await EmptyAsync(bucket, cancellationToken) => rows,
                DayCare.Empty when InboxDays.IsOverdue(bucket, today) => await repeat(Delete(bucket), cancellationToken),
                _ => 0,
            };
        }

        return removed;
    }

    private async Task<long> TodayAsync(CancellationToken cancellationToken) =>
        (
            await units.QueryAsync(
                $"SELECT floor(extract(epoch FROM clock_timestamp()) / 86400)::bigint AS today",
                row => row.Long("today"),
                cancellationToken
            )
        )[0];

    /// <summary>Returns the non-empty buckets with their estimated row counts.</summary>
    private Task<IReadOnlyList<(int Bucket, long Rows)>> InUseAsync(IEnumerable<int> buckets, CancellationToken cancellationToken) =>
        units.QueryAsync(
            $"""
            SELECT b::integer AS bucket, greatest(c.reltuples, 0)::bigint AS estimate
            FROM unnest({buckets.Select(bucket => (long)bucket)}) AS b
            JOIN pg_class c ON c.oid = to_regclass('coordination.inbox_day_' || lpad(b::text, 2, '0'))
            WHERE pg_relation_size(c.oid) > 0
            """,
            row => (row.Int("bucket"), row.Long("estimate")),
            cancellationToken
        );

    /// <summary>Counts expired rows, up to the batch size plus one.</summary>
    private async Task<long> OldAsync(int bucket, CancellationToken cancellationToken) =>
        (
            await units.QueryAsync(
                $"SELECT count(*) AS expired FROM (SELECT FROM coordination.inbox WHERE {Old(bucket)} LIMIT {options.BatchSize + 1L}) old",
                row => row.Long("expired"),
                cancellationToken
            )
        )[0];

    /// <summary>Empties a bucket. Returns false if too many rows were received later or the partition is locked; the next sweep retries.</summary>
    private async Task<bool> EmptyAsync(int bucket, CancellationToken cancellationToken)
    {
        try
        {
            var keep = (long)options.Inbox.TotalMilliseconds;
            var emptied = await units.QueryAsync(
                $"SELECT coordination.empty_inbox_bucket({bucket}, {keep} * interval '1 millisecond', {options.BatchSize}) AS is_emptied",
                row => row.Bool("is_emptied"),
                cancellationToken
            );
            return emptied[0];
        }
        catch (PostgresException error) when (error.SqlState is PostgresErrorCodes.LockNotAvailable)
        {
            return false;
        }
    }

    /// <summary>Builds the batch delete. A ctid is unique only within a partition, so the statement names the bucket twice.</summary>
    private Statement Delete(int bucket) =>
        units.Dialect.Statement(
            $"""
            DELETE FROM coordination.inbox WHERE bucket = {bucket:literal}
              AND ctid = ANY(ARRAY(SELECT ctid FROM coordination.inbox
                WHERE {Old(bucket)} LIMIT {options.BatchSize} FOR UPDATE SKIP LOCKED))
            """
        );

    // The bucket is a literal, so that the query plan and its locks cover only one partition.
    private Sql Old(int bucket) => $"bucket = {bucket:literal} AND received_at < (SELECT {-options.Inbox:fromNow})";
}
