using System.Data.Common;
using System.Globalization;
using Coordination.Persistence;
using Coordination.Sagas.Runs;

namespace Coordination.Monitor;

/// <summary>
/// Tells cheaply whether something changed: each probe gives a text that is another one after a change. Only rows at the ends of indexes are read, and small tables.
/// </summary>
internal sealed class LiveProbes(Reads reads)
{
    private const int AtOnce = 1_000;
    private static readonly Sql Unsealed = $"CASE WHEN status = 'Voting' THEN round ELSE version END";
    private readonly SqlDialect sql = reads.Dialect;

    /// <summary>Topics with a probe.</summary>
    public static IReadOnlyList<string> Topics { get; } =
    [
        "ballots",
        "dead-letters",
        "effects",
        "timers",
        "operations",
        "agents",
        "figures",
        "flow",
        "stops",
        "spend",
        "backends",
        "locks",
        "records",
        "schedules",
    ];

    public async Task<string> OfAsync(string topic, CancellationToken cancellationToken) =>
        Probe(topic) is { } probe && await reads.QueryAsync(probe.For(sql), row => Text(row, from: 0), cancellationToken) is [var text]
            ? text
            : "";

    private static Sql? Probe(string topic) =>
        topic switch
        {
            // Open ballots are few; a decided one has left them. While they are voted on nothing may tell when a sealed vote comes.
            "ballots" => $"""
                SELECT (SELECT count(*) FROM coordination.ballot WHERE status <> 'Decided'),
                  (SELECT sum({Unsealed}) FROM coordination.ballot WHERE status <> 'Decided'), (SELECT max(opened_at) FROM coordination.ballot)
                """,
            "dead-letters" => $"""
                SELECT (SELECT max(id) FROM coordination.dead_letter), (SELECT count(*) FROM coordination.dead_letter WHERE state = 'open'),
                  (SELECT max(settled_at) FROM coordination.dead_letter WHERE settled_at IS NOT NULL)
                """,
            "effects" =>
                $"SELECT count(*), max(changed_at) FROM (SELECT changed_at FROM coordination.effect WHERE status = 'indoubt' LIMIT 10000) e",
            "timers" or "flow" => $"SELECT max(id), (SELECT min(due_at) FROM coordination.outbox) FROM coordination.outbox",
            "operations" => $"""
                SELECT (SELECT max(created_at) FROM coordination.monitor_operation),
                  (SELECT sum(done + failed + skipped) FROM coordination.monitor_operation WHERE ended_at IS NULL),
                  (SELECT count(*) FROM coordination.monitor_operation WHERE ended_at IS NULL)
                """,
            "agents" => $"SELECT count(*), max(last_seen_at) FROM coordination.agent_instance",
            "figures" => $"SELECT changed_at FROM coordination.monitor_figure_feed",
            "stops" => $"""
                SELECT max(set_at), count(CASE WHEN ended_at IS NULL AND (ends_at IS NULL OR ends_at > {Sql.Now}) THEN 1 END)
                FROM coordination.fleet_stop
                """,
            "spend" => $"""
                SELECT (SELECT max(changed_at) FROM coordination.run_cost), (SELECT max(changed_at) FROM coordination.budget),
                  (SELECT count(*) FROM coordination.budget WHERE period IS NOT NULL AND tenant IS NULL),
                  (SELECT count(*) FROM coordination.budget_wait), (SELECT max(raised_at) FROM coordination.spend_alert), {CustomerBudgets.Version}
                """,
            // Workers write twice a second, and breakers, pauses and rates also expire without a write.
            "backends" => $"SELECT {Sql.Now}",
            "locks" => $"""
                SELECT count(*), max(asked_at), max(granted_at), count(granted_at), count(closed_until), count(released_by)
                FROM coordination.lock_request
                """,
            // No index finds the newest first version, and a page of records is cheaper than a probe without one.
            "records" => $"SELECT {Sql.Now}",
            // A row also shows the status of its last run, so a probe would cost as much as the page.
            "schedules" => $"SELECT {Sql.Of(dialect => dialect.UnixSeconds)} / 2",
            _ => (Sql?)null,
        };

    private static Sql ProbeEach(string kind, Guid[] ids) =>
        kind switch
        {
            "ballot" => $"SELECT ballot_id AS id, status, {Unsealed} FROM coordination.ballot WHERE ballot_id {ids:in}",
            "operation" => $"SELECT id, status, done, failed, skipped FROM coordination.monitor_operation WHERE id {ids:in}",
            _ => (Sql)
                $"""
                    SELECT run_id AS id, row_version FROM coordination.monitor_run_source WHERE run_id {ids:in}
                    UNION ALL SELECT j.run_id, row_version FROM coordination.run_join j
                    JOIN coordination.monitor_run_source r ON r.run_id = j.joined_run_id WHERE j.run_id {ids:in}
                    """,
        };

    /// <summary>One thing of a kind each: <c>run</c>, <c>ballot</c> or <c>operation</c>; one query for a thousand of them, however many listen.</summary>
    /// <remarks>A run's progress is no entry of its history: the version of its row tells it.</remarks>
    public async Task<IReadOnlyDictionary<Guid, string>> OfEachAsync(
        string kind,
        IReadOnlyList<Guid> ids,
        CancellationToken cancellationToken
    )
    {
        var found = new Dictionary<Guid, string>();
        foreach (var some in ids.Chunk(AtOnce))
        {
            var rows = await reads.QueryAsync(
                ProbeEach(kind, some).For(sql),
                row => (Id: new Row(sql, row).Id("id"), Text: Text(row, from: 1)),
                cancellationToken
            );
            foreach (var row in rows)
                found[row.Id] = row.Text;
        }
        foreach (var id in ids)
            found.TryAdd(id, "");
        return found;
    }

    /// <summary>How far the list has come: the last version given, and how long ago the projection last moved.</summary>
    public async Task<(long Version, DateTimeOffset? ChangedAt)> ListAsync(CancellationToken cancellationToken)
    {
        var rows = await reads.QueryAsync(
            $"""
            SELECT (SELECT max(version) FROM coordination.monitor_run) AS version,
              (SELECT changed_at FROM coordination.monitor_projection WHERE name = 'runs') AS changed_at
            """,
            row => (row.LongOrNull("version") ?? 0, row.TimeOrNull("changed_at")),
            cancellationToken
        );
        return rows[0];
    }

    /// <summary>When the oldest entry was written that the list does not show yet; null: it shows all.</summary>
    public async Task<DateTimeOffset?> BehindAsync(CancellationToken cancellationToken)
    {
        var position = CommitOrder.Of(reads.Dialect).Position;
        var rows = await reads.QueryAsync(
            $"""
            SELECT min(h.at) AS oldest FROM (
              SELECT at, run_id FROM coordination.run_history
              WHERE {position} >= (SELECT position FROM coordination.monitor_projection WHERE name = 'runs') LIMIT 2000) h
            LEFT JOIN coordination.monitor_run m ON m.run_id = h.run_id WHERE m.run_id IS NULL OR m.updated_at < h.at
            """,
            row => row.TimeOrNull("oldest"),
            cancellationToken
        );
        return rows[0];
    }

    /// <summary>Joins the values of the columns, whatever their types are.</summary>
    private static string Text(DbDataReader row, int from) =>
        string.Join(
            '|',
            Enumerable
                .Range(from, row.FieldCount - from)
                .Select(i => row.IsDBNull(i) ? "" : Convert.ToString(row.GetValue(i), CultureInfo.InvariantCulture))
        );
}
