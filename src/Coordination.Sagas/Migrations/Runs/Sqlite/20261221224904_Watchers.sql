ALTER TABLE "run" ADD "watched_by" TEXT NULL;

ALTER TABLE "run_rejection" ADD "watched_by" TEXT NULL;

CREATE VIEW own_run AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail FROM run r
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail FROM run_join j JOIN run r ON r.run_id = j.joined_run_id;

CREATE VIEW own_rejection AS SELECT r.run_id, r.at, r.reason, r.problems FROM run_rejection r;
