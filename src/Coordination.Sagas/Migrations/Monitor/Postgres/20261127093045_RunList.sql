--- Adds the run list, which a projection maintains (decision 18).
CREATE VIEW coordination.coord_v1_plan_steps AS
SELECT r.run_id, (s.place - 1)::int AS position, s.step ->> 'id' AS step_id, s.step ->> 'agentType' AS agent_type, s.step ->> 'contract' AS contract,
       coalesce((s.step -> 'dependsOn')::text, '[]') AS depends_on, coalesce((s.step ->> 'pivot')::boolean, false) AS pivot,
       coalesce((s.step ->> 'optional')::boolean, false) AS optional, s.step -> 'compensation' ->> 'agentType' AS undone_by,
       (s.step ->> 'agents')::int AS agents, (s.step -> 'electorate')::text AS electorate,
       coalesce(s.step -> 'decision' ->> 'policy', s.step -> 'agreement' ->> 'policy') AS policy, (s.step -> 'decision') IS NOT NULL AS decided_first,
       (s.step -> 'inputFrom')::text AS input_from, (s.step ->> 'timeoutMs')::bigint AS timeout_ms, (s.step -> 'retry' ->> 'maxAttempts')::int AS max_attempts
FROM coordination.run r CROSS JOIN LATERAL json_array_elements(r.plan::json -> 'steps') WITH ORDINALITY AS s(step, place);

CREATE VIEW coordination.coord_v1_payloads AS
SELECT r.run_id, s.step ->> 'id' AS step_id, 'input' AS kind, NULL::text AS name, (s.step -> 'input')::text AS body
FROM coordination.run r CROSS JOIN LATERAL json_array_elements(r.plan::json -> 'steps') AS s(step) WHERE s.step -> 'input' IS NOT NULL
UNION ALL
SELECT r.run_id, s.step ->> 'id', 'undo-input', NULL, (s.step -> 'compensation' -> 'input')::text
FROM coordination.run r CROSS JOIN LATERAL json_array_elements(r.plan::json -> 'steps') AS s(step) WHERE s.step -> 'compensation' -> 'input' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'output', NULL, (c.value -> 'output')::text
FROM coordination.run r CROSS JOIN LATERAL json_each(r.content::json) AS c WHERE c.value -> 'output' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'answer', a.key, a.value::text
FROM coordination.run r CROSS JOIN LATERAL json_each(r.content::json) AS c CROSS JOIN LATERAL json_each(c.value -> 'answers') AS a
WHERE c.value -> 'answers' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'question', c.value -> 'question' ->> 'questionId', (c.value -> 'question')::text
FROM coordination.run r CROSS JOIN LATERAL json_each(r.content::json) AS c WHERE c.value -> 'question' IS NOT NULL;

CREATE VIEW coordination.coord_v1_claims AS
SELECT run_id, step_id, attempt, compensating, agent_type, tenant, state, owner, epoch, crashes, expires_at, cancel_requested, created_at, claimed_at
FROM coordination.step_claim;

CREATE VIEW coordination.monitor_run_source AS
SELECT run_id, version AS row_version, tenant, name, lower(status) AS status, reason, requester, business_scope, accepted_at, deadline_at, ended_at,
       failed_step, steps, trace_parent
FROM coordination.run;

CREATE TABLE coordination.monitor_run (
    run_id uuid PRIMARY KEY, tenant text NOT NULL, name text NOT NULL, status text NOT NULL, reason text, requester text NOT NULL, business_scope text,
    accepted_at timestamptz NOT NULL, updated_at timestamptz NOT NULL, deadline_at timestamptz, ended_at timestamptz, duration_ms bigint,
    failed_step text, failed_detail text, steps_done int NOT NULL, steps int NOT NULL, retries int NOT NULL,
    current_step text, wait_kind text, waits_for text, wait_ends_at timestamptz, in_doubt boolean NOT NULL, questions int NOT NULL,
    agents text NOT NULL, tokens bigint NOT NULL, cost_micro_usd bigint NOT NULL, stuck text, version bigint NOT NULL,
    tags text[] NOT NULL, search tsvector NOT NULL
) WITH (fillfactor = 85);
CREATE INDEX ix_monitor_run_accepted ON coordination.monitor_run (accepted_at, run_id);
CREATE INDEX ix_monitor_run_status ON coordination.monitor_run (status, accepted_at, run_id);
CREATE INDEX ix_monitor_run_updated ON coordination.monitor_run (updated_at, run_id);
CREATE INDEX ix_monitor_run_cost ON coordination.monitor_run (cost_micro_usd, run_id);
CREATE INDEX ix_monitor_run_duration ON coordination.monitor_run (duration_ms, run_id) WHERE ended_at IS NOT NULL;
CREATE INDEX ix_monitor_run_open ON coordination.monitor_run (accepted_at, run_id) WHERE ended_at IS NULL;
CREATE INDEX ix_monitor_run_quiet ON coordination.monitor_run (updated_at) WHERE ended_at IS NULL;
CREATE INDEX ix_monitor_run_ended ON coordination.monitor_run (ended_at) WHERE ended_at IS NOT NULL;
CREATE INDEX ix_monitor_run_tokens ON coordination.monitor_run (tokens) WHERE tokens > 0;
CREATE INDEX ix_monitor_run_retries ON coordination.monitor_run (retries) WHERE retries > 0;
CREATE INDEX ix_monitor_run_stuck ON coordination.monitor_run (accepted_at, run_id) WHERE stuck IS NOT NULL;
CREATE INDEX ix_monitor_run_questions ON coordination.monitor_run (run_id) WHERE questions > 0;
CREATE INDEX ix_monitor_run_version ON coordination.monitor_run (version);
CREATE INDEX ix_monitor_run_terms ON coordination.monitor_run USING gin (tags, search) WITH (gin_pending_list_limit = 512);
ALTER TABLE coordination.monitor_run ALTER COLUMN tags SET STATISTICS 1000, ALTER COLUMN search SET STATISTICS 500;

CREATE TABLE coordination.monitor_count (status text PRIMARY KEY, runs bigint NOT NULL);

CREATE TABLE coordination.monitor_projection (
    name text PRIMARY KEY, position bigint NOT NULL, version bigint NOT NULL, filled boolean NOT NULL, fill_at timestamptz, fill_id uuid, changed_at timestamptz NOT NULL
);
