--- A team sees the runs that it has submitted and their descendants, and of each only the state and the result. Other
--- roles see all runs. The role check is a subquery, so that it is evaluated once for all rows, and security_barrier
--- keeps a team's expressions from being evaluated on other rows.
ALTER TABLE coordination.run ADD watched_by text;

ALTER TABLE coordination.run_rejection ADD watched_by text;

CREATE VIEW coordination.own_run WITH (security_barrier) AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL::uuid AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail FROM coordination.run r WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0)
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail FROM coordination.run_join j JOIN coordination.run r ON r.run_id = j.joined_run_id WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0);

CREATE VIEW coordination.own_rejection WITH (security_barrier) AS
SELECT r.run_id, r.at, r.reason, r.problems FROM coordination.run_rejection r WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0);
