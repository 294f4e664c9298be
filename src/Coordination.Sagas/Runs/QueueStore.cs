using Coordination.Persistence;

namespace Coordination.Sagas.Runs;

/// <summary>A run's row in one queue.</summary>
/// <param name="Bucket">Identifies the queue.</param>
/// <param name="Name">What limits are matched against, such as <c>key:import/default/acme</c>.</param>
/// <param name="Ticket">Orders the waiters.</param>
/// <param name="HasPlace">False while the run waits.</param>
internal sealed record QueueEntry(string Bucket, string Name, long Ticket, bool HasPlace);

/// <summary>A run that waits in a queue.</summary>
internal sealed record QueueWaiter(Guid RunId, string Tenant, long Ticket);

/// <summary>The statements on <c>admission_queue</c>. None of them reads more of a queue than its places and its first waiters.</summary>
internal static class QueueStore
{
    /// <summary>Selects the first waiter of every queue, with the queue's taken places. It jumps from one queue to the next in the index.</summary>
    public static readonly Sql Heads = $"""
        WITH RECURSIVE queue (bucket) AS (
          SELECT (SELECT bucket FROM coordination.admission_queue WHERE NOT started ORDER BY bucket LIMIT 1)
          UNION ALL
          SELECT (SELECT w.bucket FROM coordination.admission_queue w WHERE NOT w.started AND w.bucket > queue.bucket ORDER BY w.bucket LIMIT 1)
          FROM queue WHERE queue.bucket IS NOT NULL)
        SELECT q.run_id, q.tenant, q.ticket, q.name,
          (SELECT count(*) FROM coordination.admission_queue h WHERE h.bucket = q.bucket AND h.started) AS taken
        FROM queue JOIN coordination.admission_queue q ON q.bucket = queue.bucket AND q.run_id = (
          SELECT w.run_id FROM coordination.admission_queue w WHERE w.bucket = queue.bucket AND NOT w.started ORDER BY w.ticket LIMIT 1)
        """;

    public static QueueWaiter ReadWaiter(Row row) => new(row.Id("run_id"), row.Text("tenant"), row.Long("ticket"));

    /// <summary>Serializes the changes of a queue. Only a later statement sees what this one has waited for. SQLite has one writer anyway.</summary>
    public static async ValueTask LockAsync(IUnitOfWork work, Guid runId, string bucket, CancellationToken cancellationToken)
    {
        if (work.Dialect.IsSqlite)
            return;
        // The commit writes the run's row, which another transaction of the run may hold while it waits for the queue.
        await work.QueryAsync(
            $"""
            SELECT pg_advisory_xact_lock(hashtextextended('queue ' || {bucket}, 0))
            WHERE (SELECT count(*) FROM (SELECT FROM coordination.run WHERE run_id = {runId} FOR UPDATE) AS own) >= 0
            """,
            _ => 1,
            cancellationToken
        );
    }

    /// <summary>Returns a run's rows in the order of <see cref="QueueNames.Scopes"/>, with whose names the buckets begin.</summary>
    public static async ValueTask<List<QueueEntry>> OfRunAsync(IUnitOfWork work, Guid runId, CancellationToken cancellationToken)
    {
        var entries = await work.QueryAsync(
            $"SELECT bucket, name, ticket, started FROM coordination.admission_queue WHERE run_id = {runId}",
            row => new QueueEntry(row.Text("bucket"), row.Text("name"), row.Long("ticket"), row.Bool("started")),
            cancellationToken
        );
        return [.. entries.OrderBy(entry => entry.Bucket, StringComparer.Ordinal)];
    }

    /// <summary>Returns the number of taken places, and the first two waiters.</summary>
    public static async ValueTask<(long Taken, List<QueueWaiter> First)> FrontAsync(
        IUnitOfWork work,
        string bucket,
        CancellationToken cancellationToken
    )
    {
        var rows = await work.QueryAsync(
            $"""
            SELECT h.taken, w.run_id, w.tenant, w.ticket
            FROM (SELECT count(*) AS taken FROM coordination.admission_queue WHERE bucket = {bucket} AND started) AS h
            LEFT JOIN (SELECT run_id, tenant, ticket FROM coordination.admission_queue
              WHERE bucket = {bucket} AND NOT started ORDER BY ticket LIMIT 2) AS w ON TRUE
            ORDER BY w.ticket
            """,
            row => (Taken: row.Long("taken"), Waiter: row.IsNull("run_id") ? null : ReadWaiter(row)),
            cancellationToken
        );
        return (rows[0].Taken, [.. rows.Select(row => row.Waiter).OfType<QueueWaiter>()]);
    }

    /// <summary>Adds the run behind the last waiter, or gives it a place. The write is not buffered, because the run can end in this same transaction.</summary>
    public static async ValueTask PutAsync(
        IUnitOfWork work,
        RunSaga run,
        string bucket,
        string name,
        bool hasPlace,
        CancellationToken cancellationToken
    ) =>
        await work.QueryAsync(
            $"""
            INSERT INTO coordination.admission_queue (run_id, bucket, name, tenant, ticket, started)
            VALUES ({run.CorrelationId}, {bucket}, {name}, {run.Tenant}, 1 + COALESCE((
              SELECT ticket FROM coordination.admission_queue WHERE bucket = {bucket} AND NOT started ORDER BY ticket DESC LIMIT 1), 0), {hasPlace})
            ON CONFLICT (run_id, bucket) DO UPDATE SET started = excluded.started
            """,
            _ => 1,
            cancellationToken
        );

    public static async ValueTask DeleteAsync(IUnitOfWork work, Guid runId, CancellationToken cancellationToken) =>
        await work.QueryAsync($"DELETE FROM coordination.admission_queue WHERE run_id = {runId}", _ => 1, cancellationToken);
}
