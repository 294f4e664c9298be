namespace Coordination.Client;

/// <summary>
/// The statements of the live feed (decision 30). On SQLite <see cref="SqliteFeedStore"/> runs them. On PostgreSQL a migration has made functions of them, because a
/// team may not touch the tables. Never edit them: a change needs a new version and a new migration.
/// </summary>
/// <remarks>A transaction that adds events holds the lock of <c>@root</c>, so the events of a run tree are numbered in the order of their commits.</remarks>
internal sealed class FeedSqlV1(bool isSqlite)
{
    /// <summary>The most events of one page.</summary>
    public const int PageSize = 200;

    private const string StepEnds = "('step-completed', 'step-failed', 'step-stopped')";
    private const string TextTypes = "('text', 'replaced', 'dropped', 'expired')";

    private readonly string schema = isSqlite ? "" : "coordination.";
    private readonly string now = isSqlite ? "(CAST(ROUND(unixepoch('now', 'subsec') * 1000) AS INTEGER) * 1000)" : "clock_timestamp()";

    private string Head => $"COALESCE((SELECT max(e.seq) FROM {schema}feed_event e WHERE e.root_id = @root), 0)";

    private string Tree =>
        $"""
            (SELECT @root AS run_id UNION ALL SELECT c.run_id FROM {schema}run_child c WHERE c.root_run_id = @root) tree
            JOIN {schema}run r ON r.run_id = tree.run_id LEFT JOIN {schema}feed_run f ON f.run_id = r.run_id
            """;

    private string Json(string text) => isSqlite ? text : $"CAST({text} AS json)";

    private string Data(string member) => $"({Json("h.data")} ->> '{member}')";

    /// <summary>The run that <c>@watched</c> is or has joined, its root, and the number of the tree's last event.</summary>
    /// <param name="isVisible">A condition on the run <c>r</c>.</param>
    public string Find(string isVisible) =>
        $"""
            SELECT r.run_id, COALESCE(c.root_run_id, r.run_id),
                COALESCE((SELECT max(e.seq) FROM {schema}feed_event e WHERE e.root_id = COALESCE(c.root_run_id, r.run_id)), 0)
            FROM {schema}run r LEFT JOIN {schema}run_child c ON c.run_id = r.run_id
            WHERE {isVisible} AND r.run_id = COALESCE(
                (SELECT own.run_id FROM {schema}run own WHERE own.run_id = @watched), (SELECT j.joined_run_id FROM {schema}run_join j WHERE j.run_id = @watched))
            """;

    /// <summary>Whether a run of the tree has changed since it was copied, and whether one waits for a ballot.</summary>
    public string State =>
        $"""
            SELECT count(*) FILTER (WHERE f.version IS DISTINCT FROM r.version) > 0, count(*) FILTER (WHERE f.voting) > 0 FROM {Tree}
            """;

    /// <summary>Notes how far each changed run is to be copied. One snapshot decides this for the whole tree, so no event is copied before its cause.</summary>
    public string Mark =>
        $"""
            INSERT INTO {schema}feed_run (run_id, root_id, version, status, voting, copied, upto, due)
            SELECT r.run_id, @root, r.version, lower(r.status), r.steps LIKE '%"ballot-wait"%', 0, r.history_count, TRUE
            FROM {Tree} WHERE f.version IS DISTINCT FROM r.version
            ON CONFLICT (run_id) DO UPDATE SET version = excluded.version, status = excluded.status, voting = excluded.voting, upto = excluded.upto, due = TRUE
            """;

    private string NewHistory =>
        $"{schema}feed_run f JOIN {schema}run_history h ON f.root_id = @root AND f.due AND h.run_id = f.run_id AND h.seq > f.copied AND h.seq <= f.upto";

    private string EndedWriters =>
        $"{NewHistory} AND h.type IN {StepEnds} JOIN {schema}feed_step s ON s.run_id = h.run_id AND s.step_id = h.step_id";

    /// <summary>Whether a step that has published is about to end in the feed.</summary>
    public string HasEndedWriters => $"SELECT EXISTS (SELECT 1 FROM {EndedWriters})";

    /// <summary>
    /// Empties the texts of a step that completed in an execution that published nothing, and notes a gap if the last writer did not deliver everything. Doing this
    /// here spares every resumed step a lookup.
    /// </summary>
    public string SettleTexts =>
        $"""
            INSERT INTO {schema}feed_event (root_id, seq, run_id, step_id, type, at, name, text)
            SELECT @root, {Head} + row_number() OVER (ORDER BY n.at, n.run_id, n.step_id, n.name), n.run_id, n.step_id, n.type, n.at, n.name, n.text
            FROM (
                SELECT DISTINCT w.run_id, w.step_id, w.at, e.name, CASE WHEN w.stale THEN 'replaced' ELSE 'dropped' END AS type, CASE WHEN w.stale THEN '' END AS text
                FROM (
                    SELECT h.run_id, h.step_id, h.at, s.closed,
                        h.type = 'step-completed' AND (s.attempt <> h.attempt OR {FeedClaimsV1.WasTakenOver(schema)}) AS stale
                    FROM {EndedWriters}) w
                LEFT JOIN {schema}feed_event e ON w.stale AND e.run_id = w.run_id AND e.step_id = w.step_id AND e.type IN {TextTypes} AND e.name IS NOT NULL
                WHERE CASE WHEN w.stale THEN e.name IS NOT NULL ELSE NOT w.closed END) n
            """;

    /// <summary>The order of history entries of different runs. SQLite's clock is too coarse, but its row ids follow the commits.</summary>
    private string Order => isSqlite ? "h.rowid" : "h.at";

    private string Last => isSqlite ? "9223372036854775807" : "CAST('infinity' AS timestamptz)";

    /// <summary>Copies new history, and what only the run's row has: the open questions, the progress and the status of a run that is ending.</summary>
    public string Copy =>
        $"""
            INSERT INTO {schema}feed_event (root_id, seq, run_id, step_id, type, at, attempt, status, reason, name, text, percent, ballot_id)
            SELECT @root, {Head} + row_number() OVER (ORDER BY n.turn, n.run_id, n.entry, n.part, n.step_id),
                n.run_id, n.step_id, n.type, n.at, n.attempt, n.status, n.reason, n.name, n.text, n.percent, n.ballot_id
            FROM (
                SELECT u.*, max(u.place) OVER (PARTITION BY u.run_id ORDER BY u.entry, u.part) AS turn
                FROM ({History} UNION ALL {Questions} UNION ALL {Progress} UNION ALL {Ending}) u
                WHERE u.status IS NOT NULL OR u.type = 'progress') n
            """;

    // csharpier-ignore
    private string History =>
        $"""

            SELECT h.run_id, h.seq AS entry, 0 AS part, {Order} AS place, COALESCE(h.step_id, '') AS step_id, h.type, h.at, h.attempt,
                CASE h.type WHEN 'accepted' THEN 'running' WHEN 'ended' THEN {Data("status")}
                    WHEN 'step-dispatched' THEN 'dispatched' WHEN 'step-suspended' THEN 'suspended' WHEN 'step-resumed' THEN 'resumed'
                    WHEN 'step-retry' THEN 'retry-wait' WHEN 'question-asked' THEN 'input-wait' WHEN 'ballot-opened' THEN 'ballot-wait'
                    WHEN 'step-completed' THEN 'done' WHEN 'step-reused' THEN 'done' WHEN 'step-failed' THEN 'failed' WHEN 'step-skipped' THEN 'skipped'
                    WHEN 'step-stopped' THEN 'cancelled' WHEN 'step-compensating' THEN 'compensating' WHEN 'compensation-retry' THEN 'compensation-wait'
                    WHEN 'step-compensated' THEN 'compensated' WHEN 'compensation-failed' THEN 'compensation-failed' END AS status,
                {Data("reason")} AS reason, CASE WHEN h.type = 'accepted' THEN {Data("plan")} END AS name, CAST(NULL AS text) AS text,
                CAST(NULL AS integer) AS percent,
                CASE WHEN h.type = 'ballot-opened' THEN {(isSqlite ? $"upper{Data("ballot")}" : $"CAST({Data("ballot")} AS uuid)")} END AS ballot_id
            FROM {NewHistory}

            """;

    // Of a question that was asked twice with one id, only the later entry is open.
    // csharpier-ignore
    private string Questions =>
        $"""

            SELECT h.run_id, h.seq, 1, {Order}, h.step_id, 'question', h.at, h.attempt, 'input-wait', NULL, {Data("question")},
                COALESCE(c.value -> 'question' ->> 'fullText', c.value -> 'question' ->> 'question'), NULL, NULL
            FROM {NewHistory} AND h.type = 'question-asked' JOIN {schema}run r ON r.run_id = h.run_id CROSS JOIN json_each({Json("r.content")}) c
            WHERE c.key = h.step_id AND CAST(c.value -> 'question' ->> 'attempt' AS integer) = h.attempt

            """;

    // A running step's progress follows its history. That of any other step precedes the entry that ended its attempt, and is dropped if that was copied before.
    private string Progress =>
        $"""

            SELECT p.run_id, COALESCE(h.seq, p.upto + 1), -1, COALESCE({Order}, {Last}), p.step_id, 'progress', COALESCE(h.at, {now}), p.attempt,
                NULL, NULL, NULL, p.note, p.percent, NULL
            FROM (
                SELECT f.run_id, f.copied, f.upto, s.value ->> 'id' AS step_id, s.value ->> 'status' IN ('dispatched', 'compensating') AS running,
                    CAST(s.value ->> 'attempt' AS integer) AS attempt, s.value ->> 'note' AS note, CAST(s.value ->> 'percent' AS integer) AS percent
                FROM {schema}feed_run f JOIN {schema}run r ON f.root_id = @root AND f.due AND r.run_id = f.run_id AND r.version = f.version
                    AND (r.steps LIKE '%"percent":%' OR r.steps LIKE '%"note":%')
                CROSS JOIN {(isSqlite ? "json_each" : "json_array_elements")}({Json("r.steps")}) s
                WHERE s.value -> 'wait' IS NULL AND (s.value -> 'percent' IS NOT NULL OR s.value -> 'note' IS NOT NULL)) p
            LEFT JOIN {schema}run_history h ON h.run_id = p.run_id AND h.seq = CASE WHEN NOT p.running THEN (
                SELECT max(x.seq) FROM {schema}run_history x WHERE x.run_id = p.run_id AND x.seq > p.copied AND x.seq <= p.upto AND x.step_id = p.step_id
                    AND x.type IN ('step-completed', 'step-failed', 'step-stopped', 'step-retry', 'question-asked', 'step-compensated')) END
            WHERE (p.running OR h.seq IS NOT NULL) AND NOT EXISTS (
                SELECT 1 FROM (SELECT e.attempt, e.percent, e.text FROM {schema}feed_event e
                    WHERE e.run_id = p.run_id AND e.step_id = p.step_id AND e.type = 'progress' ORDER BY e.seq DESC LIMIT 1) shown
                WHERE shown.attempt = p.attempt AND shown.percent IS NOT DISTINCT FROM p.percent AND (p.note IS NULL OR shown.text = p.note))

            """;

    private string Ending =>
        $"""

            SELECT f.run_id, f.upto + 1, 0, {Last}, '', 'ending', {now}, NULL, f.status, NULL, NULL, NULL, NULL, NULL
            FROM {schema}feed_run f WHERE f.root_id = @root AND f.due AND f.status IN ('cancelling', 'compensating')
                AND NOT EXISTS (SELECT 1 FROM {schema}feed_event e WHERE e.run_id = f.run_id AND e.step_id = '' AND e.type = 'ending' AND e.status = f.status)

            """;

    public string Copied => $"UPDATE {schema}feed_run SET copied = upto, due = FALSE WHERE root_id = @root AND due";

    private string NewEscalations =>
        $"""
            {schema}feed_run f JOIN {schema}feed_event o ON f.root_id = @root AND f.voting AND o.run_id = f.run_id AND o.type = 'ballot-opened'
            JOIN {schema}ballot b ON b.ballot_id = o.ballot_id AND b.status = 'People' JOIN {schema}run r ON r.run_id = f.run_id AND r.tenant = b.tenant
            WHERE NOT EXISTS (SELECT 1 FROM {schema}feed_event e WHERE e.run_id = o.run_id AND e.step_id = o.step_id AND e.seq > o.seq
                AND e.type IN ('escalated', 'step-stopped', 'step-failed'))
            """;

    /// <summary>Whether a step's ballot has been escalated to people. The run does not learn of that.</summary>
    public string HasEscalations => $"SELECT EXISTS (SELECT 1 FROM {NewEscalations})";

    public string CopyEscalations =>
        $"""
            INSERT INTO {schema}feed_event (root_id, seq, run_id, step_id, type, at, status, text, ballot_id)
            SELECT @root, {Head} + row_number() OVER (ORDER BY o.seq), o.run_id, o.step_id, 'escalated', {now}, 'ballot-wait', b.question, b.ballot_id
            FROM {NewEscalations}
            """;

    /// <summary>The events of <c>@run</c> and its descendants after <c>@after</c>. A page ends early once it has about 256 KB of text.</summary>
    /// <param name="isShown">A condition on the event <c>e</c>.</param>
    public string Page(string isShown) =>
        $"""
            WITH RECURSIVE below (run_id, accepted_at) AS (
                SELECT r.run_id, r.accepted_at FROM {schema}run r WHERE r.run_id = @run
                UNION
                -- An older run is the child of a deleted run that had the same id.
                SELECT r.run_id, r.accepted_at FROM below JOIN {schema}run_child c ON c.parent_run_id = below.run_id
                JOIN {schema}run r ON r.run_id = c.run_id AND r.accepted_at >= below.accepted_at {Margin})
            SELECT p.seq, p.run_id, p.step_id, p.type, p.at, p.status, p.reason, p.name, p.text, p.percent, p.ballot_id
            FROM (
                SELECT q.*, sum(q.size) OVER (ORDER BY q.seq) - q.size AS preceding_size
                FROM (SELECT e.*, COALESCE({(isSqlite ? "length" : "octet_length")}(e.text), 0) AS size FROM {schema}feed_event e
                    WHERE e.root_id = @root AND e.seq > @after AND {isShown} AND (e.run_id = @run OR e.run_id IN (SELECT below.run_id FROM below))
                    ORDER BY e.seq LIMIT {PageSize}) q) p
            WHERE p.preceding_size < 262144 ORDER BY p.seq
            """;

    // Hosts estimate the database's clock, so a child may seem slightly older than its parent. A deleted run is at least a day older.
    private string Margin => isSqlite ? "- 3600000000" : "- interval '1 hour'";

    /// <summary>Makes write <c>@number</c> the step's last one. It affects no row if the write is a repetition, or comes after a successor's or after the step's end.</summary>
    public string Admit =>
        $"""
            INSERT INTO {schema}feed_step AS s (run_id, step_id, attempt, epoch, number, closed, written_at, expired)
            SELECT @run, @step, @attempt, @epoch, @number, @type = 'close', {now}, FALSE
            WHERE @attempt = (SELECT e.attempt FROM {schema}feed_event e WHERE e.run_id = @run AND e.step_id = @step AND e.type = 'step-dispatched' ORDER BY e.seq DESC LIMIT 1)
                AND NOT EXISTS (SELECT 1 FROM {schema}feed_event e WHERE e.run_id = @run AND e.step_id = @step AND e.type IN {StepEnds})
            ON CONFLICT (run_id, step_id) DO UPDATE
            SET attempt = excluded.attempt, epoch = excluded.epoch, number = excluded.number, closed = excluded.closed, written_at = excluded.written_at, expired = FALSE
            WHERE (s.attempt, s.epoch, s.number) < (excluded.attempt, excluded.epoch, excluded.number)
            """;

    /// <summary>Before a text is replaced, deletes all but its current version. A step that replaces it on every resumption then needs bounded space.</summary>
    public string Prune =>
        $"""
            DELETE FROM {schema}feed_event WHERE run_id = @run AND step_id = @step AND type IN {TextTypes} AND name = @name AND seq < (
                SELECT max(e.seq) FROM {schema}feed_event e WHERE e.run_id = @run AND e.step_id = @step AND e.type = 'replaced' AND e.name = @name)
            """;

    public string Append =>
        $"""
            INSERT INTO {schema}feed_event (root_id, seq, run_id, step_id, type, at, name, text) VALUES (@root, {Head} + 1, @run, @step, @type, {now}, @name, @text)
            """;

    /// <summary>The events of a step's texts, in order.</summary>
    public string Texts =>
        $"SELECT e.type, e.name, e.text FROM {schema}feed_event e WHERE e.run_id = @run AND e.step_id = @step AND e.type IN {TextTypes} ORDER BY e.seq";
}
