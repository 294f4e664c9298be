--- Locks, fencing tokens and shared records, and the priority and fairness key of a run.
ALTER TABLE run ADD COLUMN locks TEXT;
ALTER TABLE run ADD COLUMN lock_version INTEGER CONSTRAINT run_with_locks_needs_a_newer_host CHECK (lock_version IS NULL OR lock_version = version);
ALTER TABLE run ADD COLUMN priority TEXT;
ALTER TABLE run ADD COLUMN fairness_key TEXT;

CREATE TABLE lock_token (value INTEGER NOT NULL);
INSERT INTO lock_token VALUES (0);

-- One row per name of a request. The step id is empty for the locks of a run.
CREATE TABLE lock_request (
    run_id TEXT NOT NULL, step_id TEXT NOT NULL, undo INTEGER NOT NULL, name TEXT NOT NULL, asked_at INTEGER NOT NULL, tenant TEXT NOT NULL,
    scope TEXT NOT NULL, path TEXT NOT NULL, width INTEGER NOT NULL, agent_type TEXT, ticket INTEGER NOT NULL, granted_at INTEGER, closed_until INTEGER,
    released_by TEXT, PRIMARY KEY (run_id, step_id, undo, name, asked_at));
CREATE INDEX ix_lock_request_queue ON lock_request (tenant, name, ticket) WHERE granted_at IS NULL AND scope = '';
CREATE INDEX ix_lock_request_inside ON lock_request (tenant, name) WHERE granted_at IS NOT NULL OR scope <> '';

CREATE TABLE shared_record (
    tenant TEXT NOT NULL, name TEXT NOT NULL, version INTEGER NOT NULL, value TEXT NOT NULL, run_id TEXT, step_id TEXT, written_by TEXT NOT NULL,
    written_at INTEGER NOT NULL, replaced_at INTEGER, PRIMARY KEY (tenant, name, version));
CREATE INDEX ix_shared_record_replaced ON shared_record (replaced_at) WHERE replaced_at IS NOT NULL;
CREATE INDEX ix_shared_record_current ON shared_record (tenant, name) WHERE replaced_at IS NULL;

CREATE VIEW coord_v1_locks AS
SELECT tenant, name, run_id, NULLIF(step_id, '') AS step_id, undo AS compensating, agent_type,
       CASE WHEN closed_until IS NOT NULL THEN 'closed' WHEN granted_at IS NULL THEN 'waiting' WHEN path = scope THEN 'inherited' ELSE 'held' END AS state,
       scope <> '' AS nested, CASE WHEN granted_at IS NULL THEN ticket END AS ticket, asked_at, granted_at, closed_until, released_by, scope, path
FROM lock_request;

CREATE VIEW coord_v1_records AS
SELECT tenant, name, version, value, run_id, step_id, written_by, written_at, replaced_at FROM shared_record;

DROP VIEW coord_v1_runs;
CREATE VIEW coord_v1_runs AS
SELECT r.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at,
       r.failed_step, r.compensated, r.outputs, r.transaction_id, NULL AS joined_run_id, r.not_compensated, COALESCE(r.priority, 'normal') AS priority, r.fairness_key, r.plan -> 'locks' AS locks
FROM run r
UNION ALL
SELECT j.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at,
       r.failed_step, r.compensated, r.outputs, r.transaction_id, r.run_id, r.not_compensated, COALESCE(r.priority, 'normal') AS priority, r.fairness_key, r.plan -> 'locks' AS locks
FROM run_join j JOIN run r ON r.run_id = j.joined_run_id;
