namespace Coordination.Store;

/// <summary>
/// The due time before which the outbox has only dead rows. While an old transaction keeps PostgreSQL from removing them, polls start here instead of walking them.
/// 1. Each poll reads its start time, the first live row from the position on, and the transactions that hold the lock for writing to the outbox.
/// 2. A transaction takes that lock before it computes a due time. Its rows are therefore due after the start of the last poll that did not see it.
/// 3. The rows of all other transactions were committed before the next poll, or are due after this one's start.
/// So the position can move to the earliest of the first live row, the previous poll's start, and that poll's bounds for its writers. A row that is written with
/// a due time in the past is found by the statistics, which read the whole index.
/// </summary>
internal sealed class OutboxPosition(IUnitOfWorkFactory units)
{
    /// <summary>How far a poll looks ahead. Cancelled timers are dead rows too.</summary>
    private static readonly TimeSpan Horizon = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private Dictionary<string, DateTimeOffset> writers = [];
    private DateTimeOffset polledAt = DateTimeOffset.MinValue;
    private DateTimeOffset position = DateTimeOffset.MinValue;

    /// <summary>No live row is due earlier.</summary>
    public DateTimeOffset Value
    {
        get
        {
            lock (gate)
            {
                return position;
            }
        }
    }

    /// <summary>Moves the position back to a live row.</summary>
    public void Include(DateTimeOffset dueAt)
    {
        lock (gate)
        {
            position = dueAt < position ? dueAt : position;
        }
    }

    /// <summary>Returns the time until the next row is due, at most the horizon, and moves the position.</summary>
    public async Task<TimeSpan> NextDueAsync(CancellationToken cancellationToken)
    {
        DateTimeOffset from;
        DateTimeOffset previous;
        lock (gate)
        {
            (from, previous) = (position, polledAt);
        }

        var polls = await units.QueryAsync(
            $"""
            SELECT statement_timestamp() AS started_at, {Sql.Now} AS now,
              (SELECT due_at FROM coordination.outbox WHERE due_at >= {from} AND due_at <= (SELECT {Horizon:fromNow}) ORDER BY due_at LIMIT 1) AS first,
              (SELECT CAST(json_agg(DISTINCT virtualtransaction) AS text) FROM pg_locks
                WHERE relation = to_regclass('coordination.outbox') AND mode = 'RowExclusiveLock'
                  AND database = (SELECT oid FROM pg_database WHERE datname = current_database())) AS writers
            """,
            row => (row.Time("started_at"), row.Time("now"), row.TimeOrNull("first"), row.Texts("writers")),
            cancellationToken
        );
        var (startedAt, now, first, writing) = polls[0];
        lock (gate)
        {
            // The reading is outdated if the position has moved back, or another poll has ended, meanwhile.
            if ((position, polledAt) == (from, previous))
            {
                position = writers.Values.Append(previous).Append(startedAt).Append(first ?? startedAt).Min();
                writers = writing.ToDictionary(
                    writer => writer,
                    writer => writers.GetValueOrDefault(writer, previous),
                    StringComparer.Ordinal
                );
                polledAt = startedAt;
            }
        }

        return first - now ?? Horizon;
    }
}
