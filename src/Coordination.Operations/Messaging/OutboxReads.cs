using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Reads outbox statistics without counting a large table: it examines the rows that are due first, and uses the database's estimate for the rest.</summary>
internal sealed class OutboxReads
{
    /// <summary>A message that is overdue by this much is late, as in the <c>health</c> command.</summary>
    public static readonly TimeSpan LateAfter = TimeSpan.FromSeconds(60);

    private const int Window = 10_000;
    private static readonly Sql WindowLimit = Sql.Raw($"{Window}");
    private readonly Reads reads;
    private readonly GroupReads letters;
    private readonly Shared<OutboxReading> shared;

    public OutboxReads(Reads reads, GroupReads letters, TimeProvider time)
    {
        (this.reads, this.letters) = (reads, letters);
        shared = new(time, TimeSpan.FromSeconds(2), ReadAsync);
    }

    public Task<OutboxReading> GetAsync(CancellationToken cancellationToken) => shared.GetAsync(cancellationToken);

    private async Task<OutboxReading> ReadAsync(CancellationToken cancellationToken)
    {
        var rows = await reads.QueryAsync(
            $"""
            WITH clock AS MATERIALIZED (SELECT {Sql.Now} AS now, {-LateAfter:fromNow} AS late),
            seen AS MATERIALIZED (
                SELECT id, endpoint, due_at, created_at, attempts, last_error, token IS NOT NULL AND due_at > (SELECT now FROM clock) AND handed_over_at IS NULL AS timer
                FROM coordination.coord_v1_outbox ORDER BY due_at, id LIMIT {WindowLimit})
            SELECT endpoint, timer, count(*) AS messages, count(*) FILTER (WHERE due_at < (SELECT late FROM clock)) AS overdue,
              min(due_at) AS first_due_at, count(*) FILTER (WHERE attempts > 0) AS blocked, max(id) FILTER (WHERE last_error IS NOT NULL) AS failed_id,
              (SELECT now FROM clock) AS read_at, min(created_at) AS first_created_at
            FROM seen GROUP BY endpoint, timer
            """,
            row => new Seen(
                row.Text("endpoint"),
                row.Bool("timer"),
                (int)row.Long("messages"),
                (int)row.Long("overdue"),
                row.Time("first_due_at"),
                (int)row.Long("blocked"),
                row.LongOrNull("failed_id"),
                row.Time("read_at"),
                row.Time("first_created_at")
            ),
            cancellationToken
        );
        var messages = rows.Where(row => !row.Timer).ToList();
        var errors = await ErrorsAsync([.. messages.Select(row => row.Failed).OfType<long>()], cancellationToken);
        var parked = (await letters.GetAsync(cancellationToken)).Rows.GroupBy(group => group.Endpoint, StringComparer.Ordinal);
        var (all, timers) = rows.Sum(row => row.Count) < Window ? (null, null) : await EstimateAsync(cancellationToken);
        var (waiting, ahead) = (messages.Sum(row => (long)row.Count), rows.Where(row => row.Timer).Sum(row => (long)row.Count));
        return new OutboxReading(
            new OutboxFlow(
                all is null ? waiting : Math.Max(waiting, all.Value - timers!.Value),
                messages.Sum(row => row.Late),
                messages.Where(row => row.Due <= row.Now).Select(row => (DateTimeOffset?)row.Due).Min(),
                messages.Sum(row => row.Blocked),
                Math.Max(ahead, timers ?? 0),
                await NextTimerAsync(cancellationToken)
            ),
            Endpoints(
                messages,
                errors,
                parked.ToDictionary(group => group.Key, group => group.Sum(one => one.Count), StringComparer.Ordinal)
            )
        );
    }

    private static IReadOnlyList<EndpointFlow> Endpoints(
        IReadOnlyList<Seen> messages,
        IReadOnlyDictionary<long, string> errors,
        IReadOnlyDictionary<string, int> parked
    ) =>
        [
            .. messages
                .Select(row => row.Endpoint)
                .Concat(parked.Keys)
                .Distinct(StringComparer.Ordinal)
                .Order(StringComparer.Ordinal)
                .Select(endpoint =>
                    messages.FirstOrDefault(row => row.Endpoint == endpoint) is { } seen
                        ? new EndpointFlow(
                            endpoint,
                            seen.Count,
                            seen.Late,
                            // The due time would mislead: it is in the future while a process has claimed the message.
                            seen.Since,
                            parked.GetValueOrDefault(endpoint),
                            seen.Failed is { } failed ? errors.GetValueOrDefault(failed) : null
                        )
                        : new EndpointFlow(endpoint, 0, 0, null, parked.GetValueOrDefault(endpoint), null)
                ),
        ];

    private async Task<IReadOnlyDictionary<long, string>> ErrorsAsync(long[] ids, CancellationToken cancellationToken) =>
        ids.Length == 0
            ? new Dictionary<long, string>()
            : (
                await reads.QueryAsync(
                    $"SELECT id, last_error FROM coordination.coord_v1_outbox WHERE id {ids:in} AND last_error IS NOT NULL",
                    row => (Id: row.Long("id"), Error: row.Text("last_error")),
                    cancellationToken
                )
            ).ToDictionary(error => error.Id, error => error.Error);

    private async Task<(long? All, long? Timers)> EstimateAsync(CancellationToken cancellationToken)
    {
        var all = Sql.Of(dialect => dialect.RoughCount("outbox", null, null));
        var timers = Sql.Of(dialect => dialect.RoughCount("outbox", "ix_outbox_token", "token IS NOT NULL"));
        var rows = await reads.QueryAsync(
            $"SELECT {all} AS total, {timers} AS timers",
            row => (row.Long("total"), row.Long("timers")),
            cancellationToken
        );
        return rows[0];
    }

    private async Task<DateTimeOffset?> NextTimerAsync(CancellationToken cancellationToken) =>
        await reads.QueryAsync(
            $"SELECT due_at FROM coordination.coord_v1_timers WHERE due_at > (SELECT {Sql.Now}) ORDER BY due_at LIMIT 1",
            row => row.Time("due_at"),
            cancellationToken
        )
            is [var next]
            ? next
            : null;

    private sealed record Seen(
        string Endpoint,
        bool Timer,
        int Count,
        int Late,
        DateTimeOffset Due,
        int Blocked,
        long? Failed,
        DateTimeOffset Now,
        DateTimeOffset Since
    );
}

/// <summary>The outbox as it was read.</summary>
internal sealed record OutboxReading(OutboxFlow Outbox, IReadOnlyList<EndpointFlow> Endpoints);
