using System.Text.Json.Nodes;
using Coordination.Persistence;

namespace Coordination.Sagas.Schema;

/// <summary>Removes the content of runs and ballots from the monitor's tables, except the audit log. It also runs in programs without a monitor.</summary>
internal static class MonitorErasure
{
    // An arbitrary key, shared by all versions of this program.
    private const long Lock = 0x6D6F6E2D657261; // "mon-era"

    private static readonly Sql NoTags = Sql.Of(dialect => dialect.IsSqlite ? "'[]'" : "'{}'");
    private static readonly Sql RandomId = Sql.Of(dialect => dialect.IsSqlite ? "hex(randomblob(16))" : "gen_random_uuid()");

    /// <summary>Reads the old content, and adds the writes to the unit of work.</summary>
    public static async Task EraseAsync(
        IUnitOfWork work,
        IReadOnlyList<Guid> runs,
        IReadOnlyList<Guid> ballots,
        string? tenant,
        CancellationToken cancellationToken
    )
    {
        if (work.Dialect.OneAtATime(Lock) is { } exclusive)
            work.Execute(exclusive);
        Sql ids = $"{runs.Concat(ballots):in}";
        Sql[] writes =
        [
            OfRunList(ids),
            .. OfNotices(ids),
            .. OfUnattributedNotices(),
            .. await OfUsageAsync(work, ids, tenant, cancellationToken),
            .. await OfSelectionsAsync(work, runs, cancellationToken),
        ];
        foreach (var write in writes)
            work.Execute(write);
    }

    /// <summary>
    /// Begins a transaction that stores content which was read earlier. Afterwards, each erasure is either visible to <see cref="AmongErased"/>, or waits
    /// for this transaction and removes what it has written. SQLite has only one writer.
    /// </summary>
    public static IEnumerable<Sql> Fence(SqlDialect dialect)
    {
        if (!dialect.IsSqlite)
            yield return $"SELECT pg_advisory_xact_lock_shared({Lock})";
    }

    /// <summary>Returns a test for those of the ids that are erased when the statement runs.</summary>
    public static Sql AmongErased(IEnumerable<Guid> ids) => $"IN (SELECT id FROM coordination.erasure WHERE id {ids:in})";

    /// <summary>Clears rows of the run list. The history's entry <c>erased</c> makes the projector restore the search terms that remain.</summary>
    public static Sql OfRunList(Sql ids) =>
        $"""
            UPDATE coordination.monitor_run SET requester = {Erased.Text}, business_scope = NULL, failed_detail = NULL, waits_for = NULL, stuck = NULL,
              marks = NULL, tags = {NoTags}, search = ''
            WHERE run_id {ids}
            """;

    /// <summary>Clears the alerts that quote these runs or ballots.</summary>
    public static IEnumerable<Sql> OfNotices(Sql ids)
    {
        Sql quoting = $"IN (SELECT matter_id FROM coordination.monitor_quote WHERE source_id {ids})";
        return [.. Clear($"id {quoting}", $"matter_id {quoting}"), $"DELETE FROM coordination.monitor_quote WHERE source_id {ids}"];
    }

    /// <summary>Earlier releases did not record whom an alert quotes, so the next erasure clears all of theirs.</summary>
    private static IEnumerable<Sql> OfUnattributedNotices() => Clear($"NOT attributed", $"NOT attributed");

    /// <summary>A sent notification keeps its row, so that it is not repeated. The notifier writes an unsent one again if it is still needed.</summary>
    private static IEnumerable<Sql> Clear(Sql matters, Sql notices)
    {
        yield return $"DELETE FROM coordination.monitor_notice WHERE {notices} AND status = 'waiting'";
        yield return $"UPDATE coordination.monitor_notice SET body = '', attributed = TRUE WHERE {notices} AND body <> ''";
        yield return $"""
            UPDATE coordination.monitor_matter SET attributed = TRUE,
              title = CASE kind WHEN 'question' THEN 'An agent asks a person' WHEN 'lock' THEN 'A request waits for a lock' ELSE title END,
              href = CASE kind WHEN 'question' THEN '/decisions' WHEN 'lock' THEN '/locks' ELSE href END
            WHERE {matters}
            """;
    }

    /// <summary>
    /// A row sums a requester's runs of one plan and day, so all of them lose the requester. Its id is a hash of the requester, and changes too.
    /// </summary>
    private static async Task<IEnumerable<Sql>> OfUsageAsync(IUnitOfWork work, Sql ids, string? tenant, CancellationToken cancellationToken)
    {
        // The name is null if retention has deleted the run.
        var subjects = await work.QueryAsync(
            $"""
            SELECT requester, name FROM coordination.run WHERE run_id {ids}
            UNION SELECT c.requester, r.name FROM coordination.run_chain c LEFT JOIN coordination.run r ON r.run_id = c.run_id WHERE c.run_id {ids}
            UNION SELECT b.requester, CASE WHEN b.run_id IS NULL THEN 'ballot:' || b.policy ELSE r.name END
              FROM coordination.ballot b LEFT JOIN coordination.run r ON r.run_id = b.run_id AND r.tenant = b.tenant WHERE b.ballot_id {ids}
            """,
            row => (Requester: row.Text("requester"), Name: row.TextOrNull("name")),
            cancellationToken
        );
        var periods = await work.QueryAsync(
            $"""
            SELECT min(at) AS first_at, max(at) AS last_at FROM (
              SELECT at FROM coordination.run_history WHERE run_id {ids} UNION ALL SELECT at FROM coordination.ballot_record WHERE ballot_id {ids}
              UNION ALL SELECT at FROM coordination.run_chain WHERE run_id {ids}
              UNION ALL SELECT at FROM coordination.effect_journal WHERE run_id {ids} AND at BETWEEN {DateTimeOffset.UnixEpoch} AND {Sql.Now}) AS uses
            """,
            row => (After: row.TimeOrNull("first_at")?.AddDays(-1), Last: row.TimeOrNull("last_at")),
            cancellationToken
        );
        var (after, last) = periods[0];
        // A pass of the usage feed commits only if the version is still the one that it read.
        List<Sql> writes = [$"UPDATE coordination.monitor_usage_feed SET version = version + 1 WHERE id = 1"];
        foreach (var (requester, name) in subjects.Where(subject => subject.Requester != Erased.Text))
        {
            var ofPlan = Sql.If(name is not null, $" AND run_name = {name}");
            writes.Add(
                $"""
                UPDATE coordination.monitor_usage SET requester = {Erased.Text}, id = {RandomId}
                WHERE substr(requester, 1, 200) = substr({requester}, 1, 200) AND day > {after} AND day <= {last}
                  AND requester = {requester} AND tenant = {tenant}{ofPlan}
                """
            );
        }
        return writes;
    }

    /// <summary>Replaces the queries by which earlier operations selected the runs. An erasure stores only a keyed hash of its query.</summary>
    private static async Task<IEnumerable<Sql>> OfSelectionsAsync(
        IUnitOfWork work,
        IReadOnlyList<Guid> runs,
        CancellationToken cancellationToken
    )
    {
        // A target begins with {"run":" and the run's id.
        var targets = runs.Select(run => run.ToString());
        var operations = await work.QueryAsync(
            $"""
            SELECT id, request FROM coordination.monitor_operation
            WHERE kind <> 'run.erase' AND id IN (SELECT operation_id FROM coordination.monitor_operation_item WHERE substr(target, 9, 36) {targets:in})
            """,
            row => (Id: row.Id("id"), Request: JsonNode.Parse(row.Text("request"))!),
            cancellationToken
        );
        var writes = new List<Sql>();
        foreach (var (id, request) in operations.Where(one => (string?)one.Request["select"]?["query"] is not (null or Erased.Text)))
        {
            request["select"]!["query"] = Erased.Text;
            var json = request.ToJsonString();
            writes.Add($"UPDATE coordination.monitor_operation SET request = {json} WHERE id = {id}");
        }
        return writes;
    }
}
