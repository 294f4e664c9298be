--- Adds the labels of runs and ballots, and shows a submitter what its run's result lacks.
CREATE TABLE coordination.run_label (
    run_id uuid NOT NULL, label text NOT NULL, tenant text NOT NULL, kind text NOT NULL, run_ended_at timestamp with time zone,
    PRIMARY KEY (run_id, label));
CREATE INDEX ix_run_label_label ON coordination.run_label (label);
CREATE INDEX ix_run_label_retired ON coordination.run_label (run_ended_at) WHERE run_ended_at IS NOT NULL;

CREATE OR REPLACE VIEW coordination.own_run WITH (security_barrier) AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL::uuid AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND strpos(r.steps, '"missing":') > 0 THEN (SELECT json_agg(m.entry)::text FROM (
           SELECT (s.step ->> 'id') || ': ' || w.what AS entry
           FROM json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place),
                json_array_elements_text(s.step -> 'missing') WITH ORDINALITY AS w(what, place)
           ORDER BY s.place, w.place LIMIT 100) m) END AS missing FROM coordination.run r WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0)
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND strpos(r.steps, '"missing":') > 0 THEN (SELECT json_agg(m.entry)::text FROM (
           SELECT (s.step ->> 'id') || ': ' || w.what AS entry
           FROM json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place),
                json_array_elements_text(s.step -> 'missing') WITH ORDINALITY AS w(what, place)
           ORDER BY s.place, w.place LIMIT 100) m) END AS missing
FROM coordination.run_join j JOIN coordination.run r ON r.run_id = j.joined_run_id WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0);
