using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The queue of one key, tenant or workflow under a concurrency limit.</summary>
/// <param name="Name">What the limit counts separately, such as <c>key:import/default/acme</c>.</param>
/// <param name="Limit">The limit's id; null if it was removed.</param>
/// <param name="AtOnce">Its number of places.</param>
/// <param name="Running">The runs that hold a place.</param>
/// <param name="Waiting">The runs that wait for one. On a run's page, only those ahead of that run.</param>
/// <param name="Holders">Up to five runs that hold a place, the longest first. On a run's page, only those of its tenant.</param>
internal sealed record QueueView(string Name, string? Limit, int? AtOnce, long Running, long Waiting, IReadOnlyList<Guid> Holders);

/// <summary>Reads the queues of the concurrency limits for an operator.</summary>
internal sealed class QueueReads(IQueries queries)
{
    private const int MaxQueues = 20;
    private const int MaxHolders = 5;

    /// <summary>Returns the longest queues, and then those with the most running runs.</summary>
    public Task<IReadOnlyList<QueueView>> LongestAsync(CancellationToken cancellationToken) =>
        ReadAsync(
            $"""
            SELECT bucket, min(name) AS name, CAST(NULL AS text) AS tenant,
              count(*) FILTER (WHERE started) AS running, count(*) FILTER (WHERE NOT started) AS waiting
            FROM coordination.admission_queue GROUP BY bucket ORDER BY waiting DESC, running DESC, 2 LIMIT {MaxQueues:literal}
            """,
            cancellationToken
        );

    /// <summary>Returns the queue in which a run waits, or null.</summary>
    public async Task<QueueView?> OfRunAsync(Guid runId, CancellationToken cancellationToken) =>
        await ReadAsync(
            $"""
            SELECT q.bucket, q.name, q.tenant,
              (SELECT count(*) FROM coordination.admission_queue h WHERE h.bucket = q.bucket AND h.started) AS running,
              (SELECT count(*) FROM coordination.admission_queue w WHERE w.bucket = q.bucket AND NOT w.started AND w.ticket < q.ticket) AS waiting
            FROM coordination.admission_queue q WHERE q.run_id = {runId} AND NOT q.started
            """,
            cancellationToken
        )
            is [var queue]
            ? queue
            : null;

    private async Task<IReadOnlyList<QueueView>> ReadAsync(Sql queues, CancellationToken cancellationToken)
    {
        var rows = await queries.QueryAsync(
            $"""
            SELECT * FROM (
              SELECT q.bucket, q.name, q.running, q.waiting, h.run_id,
                row_number() OVER (PARTITION BY q.bucket ORDER BY r.accepted_at, h.run_id) AS nth
              FROM ({queues}) AS q
              LEFT JOIN coordination.admission_queue h ON h.bucket = q.bucket AND h.started AND h.tenant = COALESCE(q.tenant, h.tenant)
              LEFT JOIN coordination.run r ON r.run_id = h.run_id) AS holders
            WHERE nth <= {MaxHolders:literal} ORDER BY waiting DESC, running DESC, name, nth
            """,
            row =>
                (
                    Queue: (Bucket: row.Text("bucket"), Name: row.Text("name"), Running: row.Long("running"), Waiting: row.Long("waiting")),
                    Holder: row.IdOrNull("run_id")
                ),
            cancellationToken
        );
        var limits =
            rows.Count == 0 ? [] : await queries.QueryAsync(AdmissionStore.WholeLimits, AdmissionStore.ReadLimit, cancellationToken);
        return
        [
            .. from row in rows
            group row.Holder by row.Queue into queue
            let limit = AdmissionRules.ConcurrencyLimit(queue.Key.Name, limits)
            select new QueueView(queue.Key.Name, limit?.Id, limit?.AtOnce, queue.Key.Running, queue.Key.Waiting, [.. queue.OfType<Guid>()]),
        ];
    }
}
