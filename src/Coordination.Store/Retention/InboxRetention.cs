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
                new Statement("SELECT floor(extract(epoch FROM clock_timestamp()) / 86400)::bigint"),
                reader => reader.GetInt64(0),
                cancellationToken
            )
        )[0];

    /// <summary>Returns the non-empty buckets with their estimated row counts.</summary>
    private Task<IReadOnlyList<(int Bucket, long Rows)>> InUseAsync(IEnumerable<int> buckets, CancellationToken cancellationToken) =>
        units.QueryAsync(
            new Statement(
                $"""
                SELECT b, greatest(c.reltuples, 0)::bigint FROM unnest(@buckets) AS b
                JOIN pg_class c ON c.oid = to_regclass('{ModuleDbContext.SchemaName}.inbox_day_' || lpad(b::text, 2, '0'))
                WHERE pg_relation_size(c.oid) > 0
                """,
                ("buckets", buckets.ToArray(), ColumnKind.Int32)
            ),
            reader => (reader.GetInt32(0), reader.GetInt64(1)),
            cancellationToken
        );

    /// <summary>Counts expired rows, up to the batch size plus one.</summary>
    private async Task<long> OldAsync(int bucket, CancellationToken cancellationToken) =>
        (
            await units.QueryAsync(
                new Statement($"SELECT count(*) FROM (SELECT FROM {Table} WHERE {Old(bucket)} LIMIT @limit + 1) old", Keep, Limit),
                reader => reader.GetInt64(0),
                cancellationToken
            )
        )[0];

    /// <summary>Empties a bucket. Returns false if too many rows were received later or the partition is locked; the next sweep retries.</summary>
    private async Task<bool> EmptyAsync(int bucket, CancellationToken cancellationToken)
    {
        try
        {
            var emptied = await units.QueryAsync(
                new Statement(
                    $"SELECT {ModuleDbContext.SchemaName}.empty_inbox_bucket(@bucket, @keep * interval '-1 millisecond', @most)",
                    ("bucket", bucket, ColumnKind.Int32),
                    Keep,
                    ("most", options.BatchSize, ColumnKind.Int32)
                ),
                reader => reader.GetBoolean(0),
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
        new(
            $"DELETE FROM {Table} WHERE bucket = {bucket} AND ctid = ANY(ARRAY(SELECT ctid FROM {Table} WHERE {Old(bucket)} LIMIT @limit FOR UPDATE SKIP LOCKED))",
            Keep,
            Limit
        );

    // The bucket is a literal, so that the query plan and its locks cover only one partition.
    private string Old(int bucket) => $"bucket = {bucket} AND received_at < (SELECT {units.Dialect.NowPlus("@keep")})";

    private string Table => units.Dialect.Table("inbox");

    private StatementParameter Keep => ("keep", -(long)options.Inbox.TotalMilliseconds, ColumnKind.Int64);

    private StatementParameter Limit => ("limit", options.BatchSize, ColumnKind.Int64);
}
