--- Adds the run list, which a projection maintains (decision 18).
CREATE VIEW coord_v1_plan_steps AS
SELECT r.run_id, s.key AS position, s.value ->> 'id' AS step_id, s.value ->> 'agentType' AS agent_type, s.value ->> 'contract' AS contract,
       coalesce(s.value -> 'dependsOn', '[]') AS depends_on, coalesce(s.value ->> 'pivot', 0) AS pivot,
       coalesce(s.value ->> 'optional', 0) AS optional, s.value ->> '$.compensation.agentType' AS undone_by,
       s.value ->> 'agents' AS agents, s.value -> 'electorate' AS electorate,
       coalesce(s.value ->> '$.decision.policy', s.value ->> '$.agreement.policy') AS policy, (s.value -> 'decision') IS NOT NULL AS decided_first,
       s.value -> 'inputFrom' AS input_from, s.value ->> 'timeoutMs' AS timeout_ms, s.value ->> '$.retry.maxAttempts' AS max_attempts
FROM run r, json_each(r.plan, '$.steps') s;

CREATE VIEW coord_v1_payloads AS
SELECT r.run_id, s.value ->> 'id' AS step_id, 'input' AS kind, NULL AS name, s.value -> 'input' AS body
FROM run r, json_each(r.plan, '$.steps') s WHERE s.value -> 'input' IS NOT NULL
UNION ALL
SELECT r.run_id, s.value ->> 'id', 'undo-input', NULL, s.value -> '$.compensation.input'
FROM run r, json_each(r.plan, '$.steps') s WHERE s.value -> '$.compensation.input' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'output', NULL, c.value -> 'output' FROM run r, json_each(r.content) c WHERE c.value -> 'output' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'answer', a.key, c.value -> 'answers' -> a.key
FROM run r, json_each(r.content) c, json_each(c.value, '$.answers') a
UNION ALL
SELECT r.run_id, c.key, 'question', c.value ->> '$.question.questionId', c.value -> 'question'
FROM run r, json_each(r.content) c WHERE c.value -> 'question' IS NOT NULL;

CREATE VIEW coord_v1_claims AS
SELECT run_id, step_id, attempt, compensating, agent_type, tenant, state, owner, epoch, crashes, expires_at, cancel_requested, created_at, claimed_at
FROM step_claim;

CREATE VIEW monitor_run_source AS
SELECT run_id, version AS row_version, tenant, name, lower(status) AS status, reason, requester, business_scope, accepted_at, deadline_at, ended_at,
       failed_step, steps, trace_parent
FROM run;

CREATE TABLE monitor_run (
    run_id TEXT NOT NULL PRIMARY KEY, tenant TEXT NOT NULL, name TEXT NOT NULL, status TEXT NOT NULL, reason TEXT, requester TEXT NOT NULL, business_scope TEXT,
    accepted_at INTEGER NOT NULL, updated_at INTEGER NOT NULL, deadline_at INTEGER, ended_at INTEGER, duration_ms INTEGER,
    failed_step TEXT, failed_detail TEXT, steps_done INTEGER NOT NULL, steps INTEGER NOT NULL, retries INTEGER NOT NULL,
    current_step TEXT, wait_kind TEXT, waits_for TEXT, wait_ends_at INTEGER, in_doubt INTEGER NOT NULL, questions INTEGER NOT NULL,
    agents TEXT NOT NULL, tokens INTEGER NOT NULL, cost_micro_usd INTEGER NOT NULL, stuck TEXT, version INTEGER NOT NULL,
    tags TEXT NOT NULL, search TEXT NOT NULL
);
CREATE INDEX ix_monitor_run_accepted ON monitor_run (accepted_at, run_id);
CREATE INDEX ix_monitor_run_status ON monitor_run (status, accepted_at, run_id);
CREATE INDEX ix_monitor_run_quiet ON monitor_run (updated_at) WHERE ended_at IS NULL;
CREATE INDEX ix_monitor_run_version ON monitor_run (version);

CREATE TABLE monitor_count (status TEXT NOT NULL PRIMARY KEY, runs INTEGER NOT NULL);

CREATE TABLE monitor_projection (
    name TEXT NOT NULL PRIMARY KEY, position INTEGER NOT NULL, version INTEGER NOT NULL, filled INTEGER NOT NULL, fill_at INTEGER, fill_id TEXT, changed_at INTEGER NOT NULL
);
