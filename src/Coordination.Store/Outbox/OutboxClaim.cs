namespace Coordination.Store;

/// <summary>
/// The statement that claims due rows, at a cost that does not depend on the size of the table:
/// 1. Read a bounded number of the rows that have been due longest (<c>seen</c>).
/// 2. Find the oldest row of each ordered group among them (<c>first</c>). If it is not due (leased, postponed or being sent from memory),
///    skip the group. Otherwise walk the group in id order, regardless of due times, up to its share of the claim (<c>walk</c>).
/// 3. Rank an unordered row by its due time, and a group's rows by the earliest due time in the group (<c>turns</c>).
/// 4. Lock as many rows as requested, skipping those that another process is claiming (<c>due</c>).
/// 5. In each ordered group, find the first older row that was not locked (<c>gap</c>), and leave the rows after it unclaimed.
/// While the statement runs, the rows it has read can only disappear (by delivery), and a group's rows are committed in id order.
/// So a row that appears to be the head of its group is the head, and claims need no lock that would make them wait for each other.
/// </summary>
internal sealed class OutboxClaim
{
    /// <summary>The number of due rows read per requested row.</summary>
    private const int Width = 4;

    /// <summary>The number of candidates per requested row, because other processes may be claiming some of them.</summary>
    private const int Spare = 2;

    /// <summary>How long a due but blocked row is postponed when too many such rows hide the others.</summary>
    private const int AsideMilliseconds = 100;

    /// <summary>The maximum lease of a timer, so that deadlines hold within seconds if its process dies. A timer that fires twice has no second effect.</summary>
    private const int TimerMilliseconds = 8_000;

    /// <summary>The longest time by which a row is postponed, in milliseconds.</summary>
    private const int LongestPostponed = 60_000;

    private const string Now = "(SELECT t FROM clock)";

    private static string Taken(SqlDialect sql) =>
        $"RETURNING id, attempts, ordered, token, COALESCE(expires_at <= {Now}, false), {sql.OtherWriter}, {StoredMessage.Columns}";

    /// <param name="sql">The database's dialect.</param>
    /// <param name="outbox">The table.</param>
    /// <param name="limit">The most rows that a claim returns.</param>
    /// <param name="hasPosition">Whether the statements read only from the <see cref="OutboxPosition"/> in <c>@position</c> on.</param>
    public OutboxClaim(SqlDialect sql, string outbox, int limit, bool hasPosition)
    {
        var seen = limit * Width;
        string Oldest(string of, string condition) =>
            $"""
                (SELECT p.id FROM {outbox} p WHERE p.group_id = {of}.group_id AND p.ordered AND {condition}
                    AND (p.handed_over_at IS NULL OR p.due_at <= {Now}) ORDER BY p.id LIMIT 1)
                """;

        // The limits are literals, because for a parameter the planner estimates a tenth of the table.
        var look = $"""
            WITH RECURSIVE clock AS MATERIALIZED (SELECT {sql.Now} AS t),
            seen AS MATERIALIZED (
                SELECT id, due_at, group_id, ordered FROM {outbox}
                WHERE {From(hasPosition)}due_at <= {Now} ORDER BY due_at, id LIMIT {seen}),
            oldest AS MATERIALIZED (
                SELECT g.group_id, g.turn, {Oldest("g", "p.id <= g.last")} AS id
                FROM (SELECT group_id, min(due_at) AS turn, max(id) AS last FROM seen WHERE ordered GROUP BY group_id) g),
            first AS MATERIALIZED (
                SELECT f.group_id, f.turn, p.id, p.due_at FROM oldest f JOIN {outbox} p ON p.id = f.id),
            """;
        Claim = $"""
            {look}
            share AS MATERIALIZED (
                SELECT CASE WHEN count(*) BETWEEN 1 AND {limit} THEN ({limit} + count(*) - 1) / count(*) ELSE 1 END AS rows_each FROM first WHERE due_at <= {Now}),
            walk (group_id, turn, id, n) AS (
                SELECT group_id, turn, id, 1 FROM first WHERE due_at <= {Now}
                UNION ALL
                SELECT w.group_id, w.turn, {Oldest("w", "p.id > w.id")}, w.n + 1
                FROM walk w WHERE w.id IS NOT NULL AND w.n < (SELECT rows_each FROM share)),
            turns AS MATERIALIZED (
                SELECT id, turn FROM (
                    SELECT id, due_at AS turn FROM seen WHERE NOT ordered UNION ALL SELECT id, turn FROM walk WHERE id IS NOT NULL) c
                ORDER BY turn, id LIMIT {limit * Spare}),
            due AS MATERIALIZED (
                SELECT o.id, o.group_id, o.ordered FROM turns t JOIN {outbox} o ON o.id = t.id
                WHERE o.due_at <= {Now} ORDER BY t.turn, t.id LIMIT {limit} {sql.ForUpdateSkipLocked}),
            gap AS MATERIALIZED (
                SELECT g.group_id, {Oldest("g", "p.id < g.last AND p.id NOT IN (SELECT id FROM due)")} AS id
                FROM (SELECT group_id, max(id) AS last FROM due WHERE ordered GROUP BY group_id) g)
            {Take(sql, outbox)}
            WHERE id IN (SELECT d.id FROM due d LEFT JOIN gap ON d.ordered AND gap.group_id = d.group_id WHERE gap.id IS NULL OR d.id < gap.id)
            {Taken(sql)}
            """;
        Aside = $"""
            {look}
            blocked AS MATERIALIZED (
                SELECT o.id FROM seen s JOIN first a ON s.ordered AND a.group_id = s.group_id AND a.id < s.id AND a.due_at > {Now}
                JOIN {outbox} o ON o.id = s.id WHERE o.due_at <= {Now} {sql.ForUpdateSkipLocked})
            UPDATE {outbox} SET due_at = (SELECT {sql.NowPlus($"{AsideMilliseconds}")})
            WHERE id IN (SELECT id FROM blocked) AND (SELECT count(*) FROM seen) = {seen}
            """;
    }

    /// <summary>Takes the lease in milliseconds; returns id, attempts, ordered, token, whether expired, another writer, and the stored message.</summary>
    public string Claim { get; }

    /// <summary>
    /// Builds the claim for the endpoints in <c>@endpoints</c>, including rows postponed by a process that could not send them. Its cost grows
    /// with the number of due rows; an index for it would slow down every message. Without <paramref name="looksAhead"/>, it omits the postponed rows.
    /// </summary>
    public static string ForEndpoints(SqlDialect sql, string outbox, int limit, bool hasPosition, bool looksAhead) =>
        $"""
            WITH clock AS MATERIALIZED (SELECT {sql.Now} AS t),
            due AS MATERIALIZED (
                SELECT o.id FROM {outbox} o
                WHERE {From(hasPosition)}o.due_at <= (SELECT {Horizon(sql, looksAhead)})
                    AND (o.due_at <= {Now} OR (o.last_error IS NOT NULL AND o.token IS NULL))
                    AND {sql.AnyOf("o.endpoint", "@endpoints")} AND (NOT o.ordered OR NOT EXISTS (
                    SELECT 1 FROM {outbox} p WHERE p.group_id = o.group_id AND p.ordered AND p.id < o.id
                        AND (p.handed_over_at IS NULL OR p.due_at <= {Now})))
                ORDER BY o.due_at, o.id LIMIT {limit} {sql.ForUpdateSkipLocked})
            {Take(sql, outbox)}
            WHERE id IN (SELECT id FROM due)
            {Taken(sql)}
            """;

    private static string Horizon(SqlDialect sql, bool looksAhead) => sql.NowPlus($"{(looksAhead ? LongestPostponed : 0)}");

    private static string From(bool hasPosition) => hasPosition ? "due_at >= @position AND " : "";

    // Clearing last_error marks the row as no longer postponed, so that no other process claims it during the lease.
    private static string Take(SqlDialect sql, string outbox)
    {
        var dueAt = sql.NowPlus($"CASE WHEN token IS NULL OR @lease < {TimerMilliseconds} THEN @lease ELSE {TimerMilliseconds} END");
        return $"UPDATE {outbox} SET due_at = (SELECT {dueAt}), handed_over_at = NULL, last_error = NULL";
    }

    /// <summary>
    /// Briefly postpones blocked rows when the scan window is full of due rows. Otherwise one long group with a stuck head would hide all rows after it.
    /// </summary>
    public string Aside { get; }
}
