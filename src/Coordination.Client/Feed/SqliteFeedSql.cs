using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>
/// The statements that <see cref="SqliteFeedStore"/> runs (decision 30). PostgreSQL has the same statements in functions, because a team may not touch the
/// tables. A change here therefore needs a migration there.
/// </summary>
internal static class SqliteFeedSql
{
    private static readonly Sql StepEnds = $"('step-completed', 'step-failed', 'step-stopped')";
    private static readonly Sql OfTexts = $"('text', 'replaced', 'dropped', 'expired')";

    /// <summary>A position after every history entry. Row ids order the entries of different runs, because SQLite's clock is too coarse.</summary>
    private static readonly Sql Last = $"{long.MaxValue:literal}";

    /// <summary>The attempt that publishes text, and the root of its run tree.</summary>
    public sealed record Step(Guid Root, Guid RunId, string StepId, int Attempt);

    private static Sql Head(Guid root) => $"COALESCE((SELECT max(e.seq) FROM feed_event e WHERE e.root_id = {root}), 0)";

    /// <param name="root">The root run.</param>
    /// <param name="runs">The table <c>run</c>, or the view <c>whole_run</c> for a statement that reads steps.</param>
    private static Sql Tree(Guid root, Sql runs) =>
        $"""
            (SELECT {root} AS run_id UNION ALL SELECT c.run_id FROM run_child c WHERE c.root_run_id = {root}) tree
            JOIN {runs} r ON r.run_id = tree.run_id LEFT JOIN feed_run f ON f.run_id = r.run_id
            """;

    /// <summary>The run that the id is or has joined, its root, and the number of the tree's last event.</summary>
    public static Sql Find(Guid watched) =>
        $"""
            SELECT r.run_id, COALESCE(c.root_run_id, r.run_id) AS root_id,
                COALESCE((SELECT max(e.seq) FROM feed_event e WHERE e.root_id = COALESCE(c.root_run_id, r.run_id)), 0) AS head
            FROM run r LEFT JOIN run_child c ON c.run_id = r.run_id
            WHERE r.run_id = COALESCE(
                (SELECT own.run_id FROM run own WHERE own.run_id = {watched}), (SELECT j.joined_run_id FROM run_join j WHERE j.run_id = {watched}))
            """;

    /// <summary>Whether a run of the tree has changed since it was copied, and whether one waits for a ballot.</summary>
    public static Sql State(Guid root) =>
        $"""
            SELECT count(*) FILTER (WHERE f.version IS DISTINCT FROM r.version) > 0 AS is_changed, count(*) FILTER (WHERE f.voting) > 0 AS is_voting
            FROM {Tree(root, $"run")}
            """;

    /// <summary>Notes how far each changed run is to be copied. One snapshot decides this for the whole tree, so no event is copied before its cause.</summary>
    public static Sql Mark(Guid root) =>
        $"""
            INSERT INTO feed_run (run_id, root_id, version, status, voting, copied, upto, due)
            SELECT r.run_id, {root}, r.version, lower(r.status), r.steps LIKE '%"ballot-wait"%', 0, r.history_count, TRUE
            FROM {Tree(root, $"whole_run")} WHERE f.version IS DISTINCT FROM r.version
            ON CONFLICT (run_id) DO UPDATE SET version = excluded.version, status = excluded.status, voting = excluded.voting, upto = excluded.upto, due = TRUE
            """;

    private static Sql NewHistory(Guid root) =>
        $"feed_run f JOIN run_history h ON f.root_id = {root} AND f.due AND h.run_id = f.run_id AND h.seq > f.copied AND h.seq <= f.upto";

    private static Sql EndedWriters(Guid root) =>
        $"{NewHistory(root)} AND h.type IN {StepEnds} JOIN feed_step s ON s.run_id = h.run_id AND s.step_id = h.step_id";

    /// <summary>Whether a step that has published is about to end in the feed.</summary>
    public static Sql HasEndedWriters(Guid root) => $"SELECT 1 FROM {EndedWriters(root)} LIMIT 1";

    /// <summary>
    /// Empties the texts of a step that completed in an execution that published nothing, and notes a gap if the last writer did not deliver everything. Doing this
    /// here spares every resumed step a lookup.
    /// </summary>
    public static Sql SettleTexts(Guid root) =>
        $"""
            INSERT INTO feed_event (root_id, seq, run_id, step_id, type, at, name, text)
            SELECT {root}, {Head(root)} + row_number() OVER (ORDER BY n.at, n.run_id, n.step_id, n.name),
                n.run_id, n.step_id, n.type, n.at, n.name, n.text
            FROM (
                SELECT DISTINCT w.run_id, w.step_id, w.at, e.name, CASE WHEN w.stale THEN 'replaced' ELSE 'dropped' END AS type, CASE WHEN w.stale THEN '' END AS text
                FROM (
                    SELECT h.run_id, h.step_id, h.at, s.closed,
                        h.type = 'step-completed' AND (s.attempt <> h.attempt OR {SqliteFeedClaims.WasTakenOver}) AS stale
                    FROM {EndedWriters(root)}) w
                LEFT JOIN feed_event e ON w.stale AND e.run_id = w.run_id AND e.step_id = w.step_id AND e.type IN {OfTexts} AND e.name IS NOT NULL
                WHERE CASE WHEN w.stale THEN e.name IS NOT NULL ELSE NOT w.closed END) n
            """;

    /// <summary>Copies new history, and what only the run's row has: the open questions, the progress and the status of a run that is ending.</summary>
    public static Sql Copy(Guid root) =>
        $"""
            INSERT INTO feed_event (root_id, seq, run_id, step_id, type, at, attempt, status, reason, name, text, percent, ballot_id)
            SELECT {root}, {Head(root)} + row_number() OVER (ORDER BY n.turn, n.run_id, n.entry, n.part, n.step_id),
                n.run_id, n.step_id, n.type, n.at, n.attempt, n.status, n.reason, n.name, n.text, n.percent, n.ballot_id
            FROM (
                SELECT u.*, max(u.place) OVER (PARTITION BY u.run_id ORDER BY u.entry, u.part) AS turn
                FROM ({History(root)} UNION ALL {Questions(root)} UNION ALL {Progress(root)} UNION ALL {Ending(root)}) u
                WHERE u.status IS NOT NULL OR u.type = 'progress') n
            """;

    private static Sql History(Guid root) =>
        $"""
            SELECT h.run_id, h.seq AS entry, 0 AS part, h.rowid AS place, COALESCE(h.step_id, '') AS step_id, h.type, h.at, h.attempt,
                CASE h.type WHEN 'accepted' THEN 'running' WHEN 'ended' THEN h.data ->> 'status'
                    WHEN 'step-dispatched' THEN 'dispatched' WHEN 'step-suspended' THEN 'suspended' WHEN 'step-resumed' THEN 'resumed'
                    WHEN 'step-retry' THEN 'retry-wait' WHEN 'question-asked' THEN 'input-wait' WHEN 'ballot-opened' THEN 'ballot-wait'
                    WHEN 'step-completed' THEN 'done' WHEN 'step-reused' THEN 'done' WHEN 'step-failed' THEN 'failed' WHEN 'step-skipped' THEN 'skipped'
                    WHEN 'step-stopped' THEN 'cancelled' WHEN 'step-compensating' THEN 'compensating' WHEN 'compensation-retry' THEN 'compensation-wait'
                    WHEN 'step-compensated' THEN 'compensated' WHEN 'compensation-failed' THEN 'compensation-failed'
                    WHEN 'clean-up-started' THEN 'cleaning-up' WHEN 'clean-up-retry' THEN 'clean-up-wait'
                    WHEN 'clean-up-completed' THEN 'cleaned-up' WHEN 'clean-up-failed' THEN 'clean-up-failed' END AS status,
                h.data ->> 'reason' AS reason, CASE WHEN h.type = 'accepted' THEN h.data ->> 'plan' END AS name, CAST(NULL AS text) AS text,
                CAST(NULL AS integer) AS percent,
                CASE WHEN h.type = 'ballot-opened' THEN upper(h.data ->> 'ballot') END AS ballot_id
            FROM {NewHistory(root)}
            """;

    // Of a question that was asked twice with one id, only the later entry is open.
    private static Sql Questions(Guid root) =>
        $"""
            SELECT h.run_id, h.seq, 1, h.rowid, h.step_id, 'question', h.at, h.attempt, 'input-wait', NULL, h.data ->> 'question',
                COALESCE(c.value -> 'question' ->> 'fullText', c.value -> 'question' ->> 'question'), NULL, NULL
            FROM {NewHistory(root)} AND h.type = 'question-asked' JOIN whole_run r ON r.run_id = h.run_id CROSS JOIN json_each(r.content) c
            WHERE c.key = h.step_id AND CAST(c.value -> 'question' ->> 'attempt' AS integer) = h.attempt
            """;

    // A running step's progress follows its history. That of any other step precedes the entry that ended its attempt, and is dropped if that was copied before.
    private static Sql Progress(Guid root) =>
        $"""
            SELECT p.run_id, COALESCE(h.seq, p.upto + 1), -1, COALESCE(h.rowid, {Last}), p.step_id, 'progress', COALESCE(h.at, {Sql.Now}), p.attempt,
                NULL, NULL, NULL, p.note, p.percent, NULL
            FROM (
                SELECT f.run_id, f.copied, f.upto, s.value ->> 'id' AS step_id, s.value ->> 'status' IN ('dispatched', 'compensating') AS running,
                    CAST(s.value ->> 'attempt' AS integer) AS attempt, s.value ->> 'note' AS note, CAST(s.value ->> 'percent' AS integer) AS percent
                FROM feed_run f JOIN whole_run r ON f.root_id = {root} AND f.due AND r.run_id = f.run_id AND r.version = f.version
                    AND (r.steps LIKE '%"percent":%' OR r.steps LIKE '%"note":%')
                CROSS JOIN json_each(r.steps) s
                WHERE s.value -> 'wait' IS NULL AND (s.value -> 'percent' IS NOT NULL OR s.value -> 'note' IS NOT NULL)) p
            LEFT JOIN run_history h ON h.run_id = p.run_id AND h.seq = CASE WHEN NOT p.running THEN (
                SELECT max(x.seq) FROM run_history x WHERE x.run_id = p.run_id AND x.seq > p.copied AND x.seq <= p.upto AND x.step_id = p.step_id
                    AND x.type IN ('step-completed', 'step-failed', 'step-stopped', 'step-retry', 'question-asked', 'step-compensated')) END
            WHERE (p.running OR h.seq IS NOT NULL) AND NOT EXISTS (
                SELECT 1 FROM (SELECT e.attempt, e.percent, e.text FROM feed_event e
                    WHERE e.run_id = p.run_id AND e.step_id = p.step_id AND e.type = 'progress' ORDER BY e.seq DESC LIMIT 1) shown
                WHERE shown.attempt = p.attempt AND shown.percent IS NOT DISTINCT FROM p.percent AND (p.note IS NULL OR shown.text = p.note))
            """;

    private static Sql Ending(Guid root) =>
        $"""
            SELECT f.run_id, f.upto + 1, 0, {Last}, '', 'ending', {Sql.Now}, NULL, f.status, NULL, NULL, NULL, NULL, NULL
            FROM feed_run f WHERE f.root_id = {root} AND f.due AND f.status IN ('cancelling', 'compensating')
                AND NOT EXISTS (SELECT 1 FROM feed_event e WHERE e.run_id = f.run_id AND e.step_id = '' AND e.type = 'ending' AND e.status = f.status)
            """;

    public static Sql Copied(Guid root) => $"UPDATE feed_run SET copied = upto, due = FALSE WHERE root_id = {root} AND due";

    private static Sql NewEscalations(Guid root) =>
        $"""
            feed_run f JOIN feed_event o ON f.root_id = {root} AND f.voting AND o.run_id = f.run_id AND o.type = 'ballot-opened'
            JOIN ballot b ON b.ballot_id = o.ballot_id AND b.status = 'People' JOIN run r ON r.run_id = f.run_id AND r.tenant = b.tenant
            WHERE NOT EXISTS (SELECT 1 FROM feed_event e WHERE e.run_id = o.run_id AND e.step_id = o.step_id AND e.seq > o.seq
                AND e.type IN ('escalated', 'step-stopped', 'step-failed'))
            """;

    /// <summary>Whether a step's ballot has been escalated to people. The run does not learn of that.</summary>
    public static Sql HasEscalations(Guid root) => $"SELECT 1 FROM {NewEscalations(root)} LIMIT 1";

    public static Sql CopyEscalations(Guid root) =>
        $"""
            INSERT INTO feed_event (root_id, seq, run_id, step_id, type, at, status, text, ballot_id)
            SELECT {root}, {Head(root)} + row_number() OVER (ORDER BY o.seq),
                o.run_id, o.step_id, 'escalated', {Sql.Now}, 'ballot-wait', b.question, b.ballot_id
            FROM {NewEscalations(root)}
            """;

    /// <summary>The events of a run and its descendants after a position. A page ends early once it has about 256 KB of text.</summary>
    /// <remarks>Hosts estimate the database's clock, so a child may seem up to an hour older than its parent. A deleted run is at least a day older.</remarks>
    public static Sql Page(Guid root, Guid runId, long after) =>
        $"""
            WITH RECURSIVE below (run_id, accepted_at) AS (
                SELECT r.run_id, r.accepted_at FROM run r WHERE r.run_id = {runId}
                UNION
                -- An older run is the child of a deleted run that had the same id.
                SELECT r.run_id, r.accepted_at FROM below JOIN run_child c ON c.parent_run_id = below.run_id
                JOIN run r ON r.run_id = c.run_id AND r.accepted_at >= below.accepted_at - 3600000000)
            SELECT p.seq, p.run_id, p.step_id, p.type, p.at, p.status, p.reason, p.name, p.text, p.percent, p.ballot_id
            FROM (
                SELECT q.*, sum(q.size) OVER (ORDER BY q.seq) - q.size AS preceding_size
                FROM (SELECT e.*, COALESCE(length(e.text), 0) AS size FROM feed_event e
                    WHERE e.root_id = {root} AND e.seq > {after} AND (e.run_id = {runId} OR e.run_id IN (SELECT below.run_id FROM below))
                    ORDER BY e.seq LIMIT {FeedStore.PageSize:literal}) q) p
            WHERE p.preceding_size < 262144 ORDER BY p.seq
            """;

    /// <summary>Makes the write the step's last one. It returns no row if the write is a repetition, or comes after a successor's or after the step's end.</summary>
    public static Sql Admit(Step step, FeedWrite write) =>
        $"""
            INSERT INTO feed_step AS s (run_id, step_id, attempt, epoch, number, closed, written_at, expired)
            SELECT {step.RunId}, {step.StepId}, {step.Attempt}, {write.Epoch}, {write.Number}, {write.Type} = 'close', {Sql.Now}, FALSE
            WHERE {step.Attempt} = (SELECT e.attempt FROM feed_event e
                    WHERE e.run_id = {step.RunId} AND e.step_id = {step.StepId} AND e.type = 'step-dispatched' ORDER BY e.seq DESC LIMIT 1)
                AND NOT EXISTS (SELECT 1 FROM feed_event e WHERE e.run_id = {step.RunId} AND e.step_id = {step.StepId} AND e.type IN {StepEnds})
            ON CONFLICT (run_id, step_id) DO UPDATE
            SET attempt = excluded.attempt, epoch = excluded.epoch, number = excluded.number, closed = excluded.closed, written_at = excluded.written_at, expired = FALSE
            WHERE (s.attempt, s.epoch, s.number) < (excluded.attempt, excluded.epoch, excluded.number)
            RETURNING 1
            """;

    /// <summary>Before a text is replaced, deletes all but its current version. A step that replaces it on every resumption then needs bounded space.</summary>
    public static Sql Prune(Step step, FeedWrite write) =>
        $"""
            DELETE FROM feed_event WHERE run_id = {step.RunId} AND step_id = {step.StepId} AND type IN {OfTexts}
                AND name = {write.Name} AND seq < (SELECT max(e.seq) FROM feed_event e
                    WHERE e.run_id = {step.RunId} AND e.step_id = {step.StepId} AND e.type = 'replaced' AND e.name = {write.Name})
            """;

    public static Sql Append(Step step, FeedWrite write) =>
        $"""
            INSERT INTO feed_event (root_id, seq, run_id, step_id, type, at, name, text)
            VALUES ({step.Root}, {Head(step.Root)} + 1, {step.RunId}, {step.StepId}, {write.Type}, {Sql.Now}, {write.Name}, {write.Text})
            """;

    /// <summary>The events of a step's texts, in order.</summary>
    public static Sql Texts(Step step) =>
        $"SELECT e.type, e.name, e.text FROM feed_event e WHERE e.run_id = {step.RunId} AND e.step_id = {step.StepId} AND e.type IN {OfTexts} ORDER BY e.seq";
}
