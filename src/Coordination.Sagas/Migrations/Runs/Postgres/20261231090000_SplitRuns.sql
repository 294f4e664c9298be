--- Adds the rows of large runs' steps, and the view that shows every run as one row.
CREATE TABLE coordination.run_step (
    run_id uuid NOT NULL, step_id text NOT NULL, position integer NOT NULL, state text NOT NULL, content text,
    PRIMARY KEY (run_id, step_id));

-- A database with runs may still have hosts of an earlier release, which cannot read a split run.
CREATE TABLE coordination.pending_upgrade (feature text NOT NULL PRIMARY KEY);
INSERT INTO coordination.pending_upgrade (feature) SELECT 'split-runs' WHERE EXISTS (SELECT FROM coordination.run);

CREATE VIEW coordination.whole_run AS
SELECT r.run_id, r.version, r.status, r.tenant, r.requester, r.business_scope, r.name, r.plan_hash, r.plan,
       r.accepted_at, r.deadline_at, r.ended_at, r.reason, r.failed_step, r.ending, r.history_count, r.compensated, r.outputs,
       r.transaction_id, r.hops, r.trace_parent, r.parent_call, r.parent_run_id, r.parent_step_id, r.stood_until, r.watched_by, r.not_compensated,
       r.budgets, r.locks, r.priority, r.fairness_key, r.tree_root_id,
       CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '[' || string_agg(s.state, ',' ORDER BY s.position) || ']'
           FROM coordination.run_step s WHERE s.run_id = r.run_id) ELSE r.steps END AS steps,
       CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '{' || string_agg(to_json(s.step_id)::text || ':' || s.content, ',' ORDER BY s.position) || '}'
           FROM coordination.run_step s WHERE s.run_id = r.run_id) ELSE r.content END AS content
FROM coordination.run r;

SELECT set_config('lock_timeout', '5s', TRUE);

CREATE OR REPLACE VIEW coordination.coord_v1_steps AS
SELECT r.run_id, (s.place - 1)::int AS position, s.step ->> 'id' AS step_id, s.step ->> 'agentType' AS agent_type,
       s.step ->> 'status' AS status, (s.step ->> 'attempt')::int AS attempt, s.step ->> 'reason' AS reason, s.step ->> 'detail' AS detail,
       s.step ->> 'incidentId' AS incident_id, s.step ->> 'waitingOn' AS waiting_on,
       (s.step ->> 'waitEndsAt')::timestamptz AS wait_ends_at, s.step ->> 'questionId' AS question_id, (s.step ->> 'percent')::int AS percent,
       s.step ->> 'note' AS note, (s.step ->> 'completedAs')::int AS completed_as, coalesce((s.step ->> 'inDoubt')::boolean, false) AS in_doubt,
       (s.step ->> 'startedAt')::timestamptz AS started_at, (s.step ->> 'endedAt')::timestamptz AS ended_at,
       (s.step ->> 'sentAt')::timestamptz AS sent_at, (s.step ->> 'waitedMs')::bigint AS waited_ms, (s.step ->> 'workedMs')::bigint AS worked_ms
FROM coordination.whole_run r CROSS JOIN LATERAL (
    SELECT e.step, e.place FROM json_array_elements(r.steps::json) WITH ORDINALITY AS e(step, place)
    WHERE (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR (
        r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)
        AND (strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0 OR (e.step ->> 'questionId' IS NOT NULL AND e.step ->> 'waitingOn' IS NOT NULL)))
    OFFSET 0) AS s
WHERE (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-')
    OR r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people);

CREATE OR REPLACE VIEW coordination.own_question WITH (security_barrier) AS
SELECT r.run_id, c.key AS step_id, (c.value -> 'question')::text AS body
FROM coordination.whole_run r CROSS JOIN LATERAL json_each(r.content::json) AS c
WHERE r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)
    AND c.value -> 'question' IS NOT NULL;

CREATE OR REPLACE VIEW coordination.own_run WITH (security_barrier) AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL::uuid AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND strpos(r.steps, '"missing":') > 0 THEN (SELECT json_agg(m.entry)::text FROM (
           SELECT (s.step ->> 'id') || ': ' || w.what AS entry
           FROM json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place),
                json_array_elements_text(s.step -> 'missing') WITH ORDINALITY AS w(what, place)
           ORDER BY s.place, w.place LIMIT 100) m) END AS missing FROM coordination.whole_run r WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0)
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND strpos(r.steps, '"missing":') > 0 THEN (SELECT json_agg(m.entry)::text FROM (
           SELECT (s.step ->> 'id') || ': ' || w.what AS entry
           FROM json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place),
                json_array_elements_text(s.step -> 'missing') WITH ORDINALITY AS w(what, place)
           ORDER BY s.place, w.place LIMIT 100) m) END AS missing
FROM coordination.run_join j JOIN coordination.whole_run r ON r.run_id = j.joined_run_id WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0);

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    replace(prosrc, $s$JOIN coordination.run r ON$s$, $s$JOIN coordination.whole_run r ON$s$))
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.feed_copy'::regproc); END $$;
