-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.feed_event (
    root_id uuid NOT NULL,
    seq bigint NOT NULL,
    run_id uuid NOT NULL,
    step_id text NOT NULL,
    type text NOT NULL,
    at timestamp with time zone NOT NULL,
    attempt integer,
    status text,
    reason text,
    name text,
    percent integer,
    ballot_id uuid,
    text text,
    CONSTRAINT feed_event_pkey PRIMARY KEY (root_id, seq)
);
CREATE INDEX ix_feed_event_ballot ON coordination.feed_event USING btree (run_id) WHERE type = 'ballot-opened'::text;
CREATE INDEX ix_feed_event_progress ON coordination.feed_event USING btree (at) WHERE type = 'progress'::text;
CREATE INDEX ix_feed_event_step ON coordination.feed_event USING btree (run_id, step_id, type, seq);

CREATE TABLE coordination.feed_run (
    run_id uuid NOT NULL,
    root_id uuid NOT NULL,
    version integer NOT NULL,
    status text NOT NULL,
    voting boolean NOT NULL,
    copied integer NOT NULL,
    upto integer NOT NULL,
    due boolean NOT NULL,
    CONSTRAINT feed_run_pkey PRIMARY KEY (run_id)
) WITH (fillfactor=70);
CREATE INDEX ix_feed_run_root ON coordination.feed_run USING btree (root_id);

CREATE TABLE coordination.feed_step (
    run_id uuid NOT NULL,
    step_id text NOT NULL,
    attempt integer NOT NULL,
    epoch bigint NOT NULL,
    number bigint NOT NULL,
    closed boolean NOT NULL,
    written_at timestamp with time zone NOT NULL,
    expired boolean NOT NULL,
    CONSTRAINT feed_step_pkey PRIMARY KEY (run_id, step_id)
) WITH (fillfactor=50);
CREATE INDEX ix_feed_step_live ON coordination.feed_step USING btree (expired) WHERE NOT expired;

CREATE OR REPLACE FUNCTION coordination.feed_caller_is_team(privilege text)
 RETURNS boolean
 LANGUAGE plpgsql
 STABLE
AS $function$
BEGIN
    IF left(CAST(SESSION_USER AS text), 5) = 'team-' THEN
        PERFORM coordination.require_right(privilege, 'feed_event'); RETURN TRUE;
    ELSIF has_table_privilege(SESSION_USER, 'coordination.feed_event', privilege) THEN
        RETURN FALSE;
    END IF;
    RAISE EXCEPTION 'permission denied for table feed_event' USING ERRCODE = '42501';
END $function$;

CREATE OR REPLACE FUNCTION coordination.feed_copy(p_root uuid, p_writes boolean)
 RETURNS boolean
 LANGUAGE plpgsql
AS $function$
DECLARE
    p_changed boolean; p_voting boolean; p_escalated boolean := FALSE;
BEGIN
    IF NOT p_writes THEN
        SELECT count(*) FILTER (WHERE f.version IS DISTINCT FROM r.version) > 0, count(*) FILTER (WHERE f.voting) > 0 FROM (SELECT p_root AS run_id UNION ALL SELECT c.run_id FROM coordination.run_child c WHERE c.root_run_id = p_root) tree
JOIN coordination.whole_run r ON r.run_id = tree.run_id LEFT JOIN coordination.feed_run f ON f.run_id = r.run_id INTO p_changed, p_voting;
        IF p_voting AND to_regclass('coordination.ballot') IS NOT NULL THEN
            p_escalated := (SELECT EXISTS (SELECT 1 FROM coordination.feed_run f JOIN coordination.feed_event o ON f.root_id = p_root AND f.voting AND o.run_id = f.run_id AND o.type = 'ballot-opened'
JOIN coordination.ballot b ON b.ballot_id = o.ballot_id AND b.status = 'People' JOIN coordination.whole_run r ON r.run_id = f.run_id AND r.tenant = b.tenant
WHERE NOT EXISTS (SELECT 1 FROM coordination.feed_event e WHERE e.run_id = o.run_id AND e.step_id = o.step_id AND e.seq > o.seq
    AND e.type IN ('escalated', 'step-stopped', 'step-failed'))));
        END IF;
        IF NOT (p_changed OR p_escalated) THEN
            RETURN TRUE;
        END IF;
    END IF;
    IF NOT pg_try_advisory_xact_lock(1717921124, hashtext(CAST(p_root AS text))) THEN
        RETURN FALSE;
    END IF;
    SELECT count(*) FILTER (WHERE f.version IS DISTINCT FROM r.version) > 0, count(*) FILTER (WHERE f.voting) > 0 FROM (SELECT p_root AS run_id UNION ALL SELECT c.run_id FROM coordination.run_child c WHERE c.root_run_id = p_root) tree
JOIN coordination.whole_run r ON r.run_id = tree.run_id LEFT JOIN coordination.feed_run f ON f.run_id = r.run_id INTO p_changed, p_voting;
    IF p_changed THEN
        INSERT INTO coordination.feed_run (run_id, root_id, version, status, voting, copied, upto, due)
SELECT r.run_id, p_root, r.version, lower(r.status), r.steps LIKE '%"ballot-wait"%', 0, r.history_count, TRUE
FROM (SELECT p_root AS run_id UNION ALL SELECT c.run_id FROM coordination.run_child c WHERE c.root_run_id = p_root) tree
JOIN coordination.whole_run r ON r.run_id = tree.run_id LEFT JOIN coordination.feed_run f ON f.run_id = r.run_id WHERE f.version IS DISTINCT FROM r.version
ON CONFLICT (run_id) DO UPDATE SET version = excluded.version, status = excluded.status, voting = excluded.voting, upto = excluded.upto, due = TRUE;
        IF (SELECT EXISTS (SELECT 1 FROM coordination.feed_run f JOIN coordination.run_history h ON f.root_id = p_root AND f.due AND h.run_id = f.run_id AND h.seq > f.copied AND h.seq <= f.upto AND h.type IN ('step-completed', 'step-failed', 'step-stopped') JOIN coordination.feed_step s ON s.run_id = h.run_id AND s.step_id = h.step_id)) THEN
            INSERT INTO coordination.feed_event (root_id, seq, run_id, step_id, type, at, name, text)
SELECT p_root, COALESCE((SELECT max(e.seq) FROM coordination.feed_event e WHERE e.root_id = p_root), 0) + row_number() OVER (ORDER BY n.at, n.run_id, n.step_id, n.name), n.run_id, n.step_id, n.type, n.at, n.name, n.text
FROM (
    SELECT DISTINCT w.run_id, w.step_id, w.at, e.name, CASE WHEN w.stale THEN 'replaced' ELSE 'dropped' END AS type, CASE WHEN w.stale THEN '' END AS text
    FROM (
        SELECT h.run_id, h.step_id, h.at, s.closed,
            h.type = 'step-completed' AND (s.attempt <> h.attempt OR EXISTS (SELECT 1 FROM coordination.step_claim c WHERE c.run_id = s.run_id AND c.step_id = s.step_id AND c.attempt = s.attempt AND NOT c.compensating AND c.epoch > s.epoch)) AS stale
        FROM coordination.feed_run f JOIN coordination.run_history h ON f.root_id = p_root AND f.due AND h.run_id = f.run_id AND h.seq > f.copied AND h.seq <= f.upto AND h.type IN ('step-completed', 'step-failed', 'step-stopped') JOIN coordination.feed_step s ON s.run_id = h.run_id AND s.step_id = h.step_id) w
    LEFT JOIN coordination.feed_event e ON w.stale AND e.run_id = w.run_id AND e.step_id = w.step_id AND e.type IN ('text', 'replaced', 'dropped', 'expired') AND e.name IS NOT NULL
    WHERE CASE WHEN w.stale THEN e.name IS NOT NULL ELSE NOT w.closed END) n;
        END IF;
        INSERT INTO coordination.feed_event (root_id, seq, run_id, step_id, type, at, attempt, status, reason, name, text, percent, ballot_id)
SELECT p_root, COALESCE((SELECT max(e.seq) FROM coordination.feed_event e WHERE e.root_id = p_root), 0) + row_number() OVER (ORDER BY n.turn, n.run_id, n.entry, n.part, n.step_id),
    n.run_id, n.step_id, n.type, n.at, n.attempt, n.status, n.reason, n.name, n.text, n.percent, n.ballot_id
FROM (
    SELECT u.*, max(u.place) OVER (PARTITION BY u.run_id ORDER BY u.entry, u.part) AS turn
    FROM (
SELECT h.run_id, h.seq AS entry, 0 AS part, h.at AS place, COALESCE(h.step_id, '') AS step_id, h.type, h.at, h.attempt,
    CASE h.type WHEN 'accepted' THEN 'running' WHEN 'ended' THEN (CAST(h.data AS json) ->> 'status')
        WHEN 'step-dispatched' THEN 'dispatched' WHEN 'step-suspended' THEN 'suspended' WHEN 'step-resumed' THEN 'resumed'
        WHEN 'step-retry' THEN 'retry-wait' WHEN 'question-asked' THEN 'input-wait' WHEN 'ballot-opened' THEN 'ballot-wait'
        WHEN 'step-completed' THEN 'done' WHEN 'step-reused' THEN 'done' WHEN 'step-failed' THEN 'failed' WHEN 'step-skipped' THEN 'skipped'
        WHEN 'step-stopped' THEN 'cancelled' WHEN 'step-compensating' THEN 'compensating' WHEN 'compensation-retry' THEN 'compensation-wait'
        WHEN 'step-compensated' THEN 'compensated' WHEN 'compensation-failed' THEN 'compensation-failed'
                    WHEN 'clean-up-started' THEN 'cleaning-up' WHEN 'clean-up-retry' THEN 'clean-up-wait'
                    WHEN 'clean-up-completed' THEN 'cleaned-up' WHEN 'clean-up-failed' THEN 'clean-up-failed' END AS status,
    (CAST(h.data AS json) ->> 'reason') AS reason, CASE WHEN h.type = 'accepted' THEN (CAST(h.data AS json) ->> 'plan') END AS name, CAST(NULL AS text) AS text,
    CAST(NULL AS integer) AS percent,
    CASE WHEN h.type = 'ballot-opened' THEN CAST((CAST(h.data AS json) ->> 'ballot') AS uuid) END AS ballot_id
FROM coordination.feed_run f JOIN coordination.run_history h ON f.root_id = p_root AND f.due AND h.run_id = f.run_id AND h.seq > f.copied AND h.seq <= f.upto
 UNION ALL 
SELECT h.run_id, h.seq, 1, h.at, h.step_id, 'question', h.at, h.attempt, 'input-wait', NULL, (CAST(h.data AS json) ->> 'question'),
    COALESCE(c.value -> 'question' ->> 'fullText', c.value -> 'question' ->> 'question'), NULL, NULL
FROM coordination.feed_run f JOIN coordination.run_history h ON f.root_id = p_root AND f.due AND h.run_id = f.run_id AND h.seq > f.copied AND h.seq <= f.upto AND h.type = 'question-asked' JOIN coordination.whole_run r ON r.run_id = h.run_id CROSS JOIN json_each(CAST(r.content AS json)) c
WHERE c.key = h.step_id AND CAST(c.value -> 'question' ->> 'attempt' AS integer) = h.attempt
 UNION ALL 
SELECT p.run_id, COALESCE(h.seq, p.upto + 1), -1, COALESCE(h.at, CAST('infinity' AS timestamptz)), p.step_id, 'progress', COALESCE(h.at, clock_timestamp()), p.attempt,
    NULL, NULL, NULL, p.note, p.percent, NULL
FROM (
    SELECT f.run_id, f.copied, f.upto, s.value ->> 'id' AS step_id, s.value ->> 'status' IN ('dispatched', 'compensating') AS running,
        CAST(s.value ->> 'attempt' AS integer) AS attempt, s.value ->> 'note' AS note, CAST(s.value ->> 'percent' AS integer) AS percent
    FROM coordination.feed_run f JOIN coordination.whole_run r ON f.root_id = p_root AND f.due AND r.run_id = f.run_id AND r.version = f.version
        AND (r.steps LIKE '%"percent":%' OR r.steps LIKE '%"note":%')
    CROSS JOIN json_array_elements(CAST(r.steps AS json)) s
    WHERE s.value -> 'wait' IS NULL AND (s.value -> 'percent' IS NOT NULL OR s.value -> 'note' IS NOT NULL)) p
LEFT JOIN coordination.run_history h ON h.run_id = p.run_id AND h.seq = CASE WHEN NOT p.running THEN (
    SELECT max(x.seq) FROM coordination.run_history x WHERE x.run_id = p.run_id AND x.seq > p.copied AND x.seq <= p.upto AND x.step_id = p.step_id
        AND x.type IN ('step-completed', 'step-failed', 'step-stopped', 'step-retry', 'question-asked', 'step-compensated')) END
WHERE (p.running OR h.seq IS NOT NULL) AND NOT EXISTS (
    SELECT 1 FROM (SELECT e.attempt, e.percent, e.text FROM coordination.feed_event e
        WHERE e.run_id = p.run_id AND e.step_id = p.step_id AND e.type = 'progress' ORDER BY e.seq DESC LIMIT 1) shown
    WHERE shown.attempt = p.attempt AND shown.percent IS NOT DISTINCT FROM p.percent AND (p.note IS NULL OR shown.text = p.note))
 UNION ALL 
SELECT f.run_id, f.upto + 1, 0, CAST('infinity' AS timestamptz), '', 'ending', clock_timestamp(), NULL, f.status, NULL, NULL, NULL, NULL, NULL
FROM coordination.feed_run f WHERE f.root_id = p_root AND f.due AND f.status IN ('cancelling', 'compensating')
    AND NOT EXISTS (SELECT 1 FROM coordination.feed_event e WHERE e.run_id = f.run_id AND e.step_id = '' AND e.type = 'ending' AND e.status = f.status)
) u
    WHERE u.status IS NOT NULL OR u.type = 'progress') n;
        UPDATE coordination.feed_run SET copied = upto, due = FALSE WHERE root_id = p_root AND due;
    END IF;
    IF (p_changed OR p_voting) AND to_regclass('coordination.ballot') IS NOT NULL THEN
        INSERT INTO coordination.feed_event (root_id, seq, run_id, step_id, type, at, status, text, ballot_id)
SELECT p_root, COALESCE((SELECT max(e.seq) FROM coordination.feed_event e WHERE e.root_id = p_root), 0) + row_number() OVER (ORDER BY o.seq), o.run_id, o.step_id, 'escalated', clock_timestamp(), 'ballot-wait', b.question, b.ballot_id
FROM coordination.feed_run f JOIN coordination.feed_event o ON f.root_id = p_root AND f.voting AND o.run_id = f.run_id AND o.type = 'ballot-opened'
JOIN coordination.ballot b ON b.ballot_id = o.ballot_id AND b.status = 'People' JOIN coordination.whole_run r ON r.run_id = f.run_id AND r.tenant = b.tenant
WHERE NOT EXISTS (SELECT 1 FROM coordination.feed_event e WHERE e.run_id = o.run_id AND e.step_id = o.step_id AND e.seq > o.seq
    AND e.type IN ('escalated', 'step-stopped', 'step-failed'));
    END IF;
    RETURN TRUE;
END $function$;

CREATE OR REPLACE FUNCTION coordination.feed_read(p_runs uuid[], p_positions bigint[])
 RETURNS TABLE(seq bigint, run_id uuid, step_id text, type text, at timestamp with time zone, status text, reason text, name text, text text, percent integer, ballot_id uuid, request integer)
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET plan_cache_mode TO 'force_generic_plan'
 SET jit TO 'off'
 SET lock_timeout TO '1s'
 SET enable_seqscan TO 'off'
 SET enable_bitmapscan TO 'off'
 SET enable_hashjoin TO 'off'
 SET enable_mergejoin TO 'off'
AS $function$
#variable_conflict use_column
DECLARE
    p_is_team boolean := coordination.feed_caller_is_team('SELECT');
    p_for_people boolean := NOT p_is_team OR EXISTS (SELECT FROM coordination.team t WHERE t.name = substr(SESSION_USER, 6) AND t.for_people);
    p_copied uuid[] := ARRAY[]::uuid[];
    p_watched uuid; p_after bigint; p_run uuid; p_root uuid; p_head bigint;
BEGIN
    FOR p_request IN 1 .. least(cardinality(p_runs), 200) LOOP
        p_watched := p_runs[p_request];
        p_after := p_positions[p_request];
        SELECT r.run_id, COALESCE(c.root_run_id, r.run_id),
    COALESCE((SELECT max(e.seq) FROM coordination.feed_event e WHERE e.root_id = COALESCE(c.root_run_id, r.run_id)), 0)
FROM coordination.run r LEFT JOIN coordination.run_child c ON c.run_id = r.run_id
WHERE (NOT p_is_team OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0) AND r.run_id = COALESCE(
    (SELECT own.run_id FROM coordination.run own WHERE own.run_id = p_watched), (SELECT j.joined_run_id FROM coordination.run_join j WHERE j.run_id = p_watched)) INTO p_run, p_root, p_head;
        CONTINUE WHEN NOT FOUND;
        IF p_root <> ALL (p_copied) THEN
            p_copied := p_copied || p_root;
            PERFORM coordination.feed_copy(p_root, FALSE);
            p_head := COALESCE((SELECT max(e.seq) FROM coordination.feed_event e WHERE e.root_id = p_root), 0);
        END IF;
        seq := p_head; run_id := p_run; request := p_request;
        RETURN NEXT;
        IF p_head > p_after THEN
            RETURN QUERY SELECT page.*, p_request FROM (WITH RECURSIVE below (run_id, accepted_at) AS (
    SELECT r.run_id, r.accepted_at FROM coordination.run r WHERE r.run_id = p_run
    UNION
    -- An older run is the child of a deleted run that had the same id.
    SELECT r.run_id, r.accepted_at FROM below JOIN coordination.run_child c ON c.parent_run_id = below.run_id
    JOIN coordination.run r ON r.run_id = c.run_id AND r.accepted_at >= below.accepted_at - interval '1 hour')
SELECT p.seq, p.run_id, p.step_id, p.type, p.at, p.status, p.reason, p.name, p.text, p.percent, p.ballot_id
FROM (
    SELECT q.*, sum(q.size) OVER (ORDER BY q.seq) - q.size AS preceding_size
    FROM (SELECT e.*, COALESCE(octet_length(e.text), 0) AS size FROM coordination.feed_event e
        WHERE e.root_id = p_root AND e.seq > p_after AND (p_for_people OR e.type NOT IN ('question', 'escalated')) AND (e.run_id = p_run OR e.run_id IN (SELECT below.run_id FROM below))
        ORDER BY e.seq LIMIT 200) q) p
WHERE p.preceding_size < 262144 ORDER BY p.seq) page;
        END IF;
    END LOOP;
END $function$;

CREATE OR REPLACE FUNCTION coordination.feed_texts(p_claim uuid, p_epoch bigint)
 RETURNS TABLE(type text, name text, text text)
 LANGUAGE plpgsql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET plan_cache_mode TO 'force_generic_plan'
 SET jit TO 'off'
 SET lock_timeout TO '1s'
 SET enable_seqscan TO 'off'
 SET enable_bitmapscan TO 'off'
 SET enable_hashjoin TO 'off'
 SET enable_mergejoin TO 'off'
AS $function$
DECLARE
    p_is_team boolean := coordination.feed_caller_is_team('SELECT');
    p_root uuid; p_run uuid; p_step text; p_attempt integer;
BEGIN
    SELECT COALESCE(tree.root_run_id, c.run_id), c.run_id, c.step_id, c.attempt
FROM coordination.step_claim c LEFT JOIN coordination.run_child tree ON tree.run_id = c.run_id
WHERE c.id = p_claim AND c.epoch = p_epoch AND c.state = 'open' AND NOT c.compensating AND (NOT p_is_team OR EXISTS (SELECT FROM coordination.team t
    WHERE t.name = substr(SESSION_USER, 6) AND t.tenant = c.tenant AND c.agent_type = ANY (string_to_array(t.agents, ',')))) INTO p_root, p_run, p_step, p_attempt;
    IF FOUND THEN
        RETURN QUERY SELECT e.type, e.name, e.text FROM coordination.feed_event e WHERE e.run_id = p_run AND e.step_id = p_step AND e.type IN ('text', 'replaced', 'dropped', 'expired') ORDER BY e.seq;
    END IF;
END $function$;

CREATE OR REPLACE FUNCTION coordination.feed_write(p_writes text)
 RETURNS SETOF uuid
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET plan_cache_mode TO 'force_generic_plan'
 SET jit TO 'off'
 SET lock_timeout TO '1s'
 SET enable_seqscan TO 'off'
 SET enable_bitmapscan TO 'off'
 SET enable_hashjoin TO 'off'
 SET enable_mergejoin TO 'off'
AS $function$
DECLARE
    p_is_team boolean := coordination.feed_caller_is_team('INSERT');
    p_locked uuid[] := ARRAY[]::uuid[];
    p_busy uuid[] := ARRAY[]::uuid[];
    p_claim uuid; p_epoch bigint; p_number bigint; p_type text; p_name text; p_text text; p_root uuid; p_run uuid; p_step text; p_attempt integer;
BEGIN
    FOR p_claim, p_epoch, p_number, p_type, p_name, p_text IN
        SELECT w.claim, w.epoch, w.number, w.type, w.name, w.text
        FROM json_to_recordset(CAST(p_writes AS json)) AS w(claim uuid, epoch bigint, number bigint, type text, name text, text text)
        WHERE w.number > 0 AND CASE WHEN w.type IN ('text', 'replaced') THEN length(w.name) BETWEEN 1 AND 100 AND length(w.text) <= 262144
            ELSE w.type IN ('open', 'close', 'dropped') AND w.text IS NULL AND COALESCE(length(w.name), 1) BETWEEN 1 AND 100 END
    LOOP
        SELECT COALESCE(tree.root_run_id, c.run_id), c.run_id, c.step_id, c.attempt
FROM coordination.step_claim c LEFT JOIN coordination.run_child tree ON tree.run_id = c.run_id
WHERE c.id = p_claim AND c.epoch = p_epoch AND c.state = 'open' AND NOT c.compensating AND (NOT p_is_team OR EXISTS (SELECT FROM coordination.team t
    WHERE t.name = substr(SESSION_USER, 6) AND t.tenant = c.tenant AND c.agent_type = ANY (string_to_array(t.agents, ',')))) INTO p_root, p_run, p_step, p_attempt;
        CONTINUE WHEN NOT FOUND;
        IF p_root <> ALL (p_locked) THEN
            IF p_root = ANY (p_busy) THEN
                RETURN NEXT p_claim;
                CONTINUE;
            ELSIF NOT coordination.feed_copy(p_root, TRUE) THEN
                p_busy := p_busy || p_root;
                RETURN NEXT p_claim;
                CONTINUE;
            END IF;
            p_locked := p_locked || p_root;
        END IF;
        INSERT INTO coordination.feed_step AS s (run_id, step_id, attempt, epoch, number, closed, written_at, expired)
SELECT p_run, p_step, p_attempt, p_epoch, p_number, p_type = 'close', clock_timestamp(), FALSE
WHERE p_attempt = (SELECT e.attempt FROM coordination.feed_event e WHERE e.run_id = p_run AND e.step_id = p_step AND e.type = 'step-dispatched' ORDER BY e.seq DESC LIMIT 1)
    AND NOT EXISTS (SELECT 1 FROM coordination.feed_event e WHERE e.run_id = p_run AND e.step_id = p_step AND e.type IN ('step-completed', 'step-failed', 'step-stopped'))
ON CONFLICT (run_id, step_id) DO UPDATE
SET attempt = excluded.attempt, epoch = excluded.epoch, number = excluded.number, closed = excluded.closed, written_at = excluded.written_at, expired = FALSE
WHERE (s.attempt, s.epoch, s.number) < (excluded.attempt, excluded.epoch, excluded.number);
        CONTINUE WHEN NOT FOUND OR p_type IN ('open', 'close');
        IF p_type = 'replaced' THEN
            DELETE FROM coordination.feed_event WHERE run_id = p_run AND step_id = p_step AND type IN ('text', 'replaced', 'dropped', 'expired') AND name = p_name AND seq < (
    SELECT max(e.seq) FROM coordination.feed_event e WHERE e.run_id = p_run AND e.step_id = p_step AND e.type = 'replaced' AND e.name = p_name);
        END IF;
        INSERT INTO coordination.feed_event (root_id, seq, run_id, step_id, type, at, name, text) VALUES (p_root, COALESCE((SELECT max(e.seq) FROM coordination.feed_event e WHERE e.root_id = p_root), 0) + 1, p_run, p_step, p_type, clock_timestamp(), p_name, p_text);
    END LOOP;
END $function$;

CREATE OR REPLACE FUNCTION coordination.run_state(p_run uuid, p_name text)
 RETURNS bytea
 LANGUAGE plpgsql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET jit TO 'off'
AS $function$
DECLARE
    p_is_team boolean := coordination.feed_caller_is_team('SELECT');
    p_watched uuid;
BEGIN
    SELECT r.run_id INTO p_watched FROM coordination.run r
    WHERE (NOT p_is_team OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0) AND r.run_id = COALESCE(
        (SELECT own.run_id FROM coordination.run own WHERE own.run_id = p_run),
        (SELECT j.joined_run_id FROM coordination.run_join j WHERE j.run_id = p_run));
    RETURN (
        SELECT e.result FROM coordination.effect_journal e
        WHERE e.run_id = p_watched AND e.kind = 'decision' AND e.effect_key IS NULL AND e.tool = 'shown:' || p_name AND e.result IS NOT NULL
        ORDER BY e.seq DESC LIMIT 1);
END $function$;
