ALTER TABLE coordination.run ADD not_compensated text;

CREATE OR REPLACE VIEW coordination.coord_v1_runs AS
SELECT r.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at, r.failed_step, r.compensated, r.outputs, r.transaction_id, NULL::uuid AS joined_run_id, r.not_compensated FROM coordination.run r
UNION ALL
SELECT j.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at, r.failed_step, r.compensated, r.outputs, r.transaction_id, r.run_id, r.not_compensated FROM coordination.run_join j JOIN coordination.run r ON r.run_id = j.joined_run_id;

CREATE OR REPLACE VIEW coordination.own_run WITH (security_barrier) AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL::uuid AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated FROM coordination.run r WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0)
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated
FROM coordination.run_join j JOIN coordination.run r ON r.run_id = j.joined_run_id WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0);
