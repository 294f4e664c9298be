--- Adds the labels of runs and ballots, and shows a submitter what its run's result lacks.
CREATE TABLE run_label (
    run_id TEXT NOT NULL, label TEXT NOT NULL, tenant TEXT NOT NULL, kind TEXT NOT NULL, run_ended_at INTEGER,
    PRIMARY KEY (run_id, label));
CREATE INDEX ix_run_label_label ON run_label (label);
CREATE INDEX ix_run_label_retired ON run_label (run_ended_at) WHERE run_ended_at IS NOT NULL;

DROP VIEW own_run;
CREATE VIEW own_run AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND instr(r.steps, '"missing":') > 0 THEN (SELECT json_group_array(m.entry) FROM (
           SELECT (s.value ->> 'id') || ': ' || w.value AS entry FROM json_each(r.steps) s, json_each(s.value, '$.missing') w
           ORDER BY s.key, w.key LIMIT 100) m) END AS missing FROM run r
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND instr(r.steps, '"missing":') > 0 THEN (SELECT json_group_array(m.entry) FROM (
           SELECT (s.value ->> 'id') || ': ' || w.value AS entry FROM json_each(r.steps) s, json_each(s.value, '$.missing') w
           ORDER BY s.key, w.key LIMIT 100) m) END AS missing FROM run_join j JOIN run r ON r.run_id = j.joined_run_id;
