-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE refused_run (
    id TEXT NOT NULL PRIMARY KEY,
    at INTEGER NOT NULL
);

CREATE TABLE "run" (
    "run_id" TEXT NOT NULL CONSTRAINT "pk_run" PRIMARY KEY,
    "version" INTEGER NOT NULL,
    "status" TEXT NOT NULL,
    "tenant" TEXT NOT NULL,
    "requester" TEXT NOT NULL,
    "business_scope" TEXT NULL,
    "name" TEXT NOT NULL,
    "plan_hash" TEXT NOT NULL,
    "plan" TEXT NOT NULL,
    "steps" TEXT NOT NULL,
    "content" TEXT NULL,
    "accepted_at" INTEGER NOT NULL,
    "deadline_at" INTEGER NOT NULL,
    "ended_at" INTEGER NULL,
    "reason" TEXT NULL,
    "failed_step" TEXT NULL,
    "ending" TEXT NULL,
    "history_count" INTEGER NOT NULL,
    "compensated" TEXT NOT NULL,
    "outputs" TEXT NULL,
    "transaction_id" TEXT NOT NULL,
    "hops" INTEGER NOT NULL,
    "trace_parent" TEXT NULL,
    "parent_call" TEXT NULL,
    "parent_run_id" TEXT NULL,
    "parent_step_id" TEXT NULL,
    "stood_until" INTEGER NULL,
    "watched_by" TEXT NULL,
    "not_compensated" TEXT NULL,
    budgets TEXT,
    locks TEXT,
    lock_version INTEGER CONSTRAINT run_with_locks_needs_a_newer_host CHECK (lock_version IS NULL OR lock_version = version),
    priority TEXT,
    fairness_key TEXT,
    tree_root_id TEXT,
    request TEXT
);
CREATE INDEX "ix_run_accepted_at" ON "run" ("accepted_at");
CREATE INDEX ix_run_business_scope ON run (business_scope, accepted_at) WHERE business_scope IS NOT NULL;
CREATE INDEX ix_run_requester ON run (requester, accepted_at) WHERE parent_run_id IS NULL;
CREATE TRIGGER run_end_releases_slots AFTER UPDATE OF ended_at ON run WHEN NEW.ended_at IS NOT NULL
BEGIN DELETE FROM admission_slot WHERE run_id = NEW.run_id; END;
CREATE TRIGGER run_leaves_queues AFTER UPDATE OF ended_at ON run WHEN NEW.ended_at IS NOT NULL AND NEW.lock_version IS NOT NULL
BEGIN DELETE FROM admission_queue WHERE run_id = NEW.run_id; END;
CREATE TRIGGER run_start_releases_slots AFTER INSERT ON run WHEN NEW.ended_at IS NOT NULL
BEGIN DELETE FROM admission_slot WHERE run_id = NEW.run_id; END;

CREATE TABLE "run_child" (
    "run_id" TEXT NOT NULL CONSTRAINT "pk_run_child" PRIMARY KEY,
    "parent_run_id" TEXT NOT NULL,
    "root_run_id" TEXT NOT NULL,
    "depth" INTEGER NOT NULL
);
CREATE INDEX "ix_run_child_parent_run_id" ON "run_child" ("parent_run_id");
CREATE INDEX "ix_run_child_root_run_id" ON "run_child" ("root_run_id");

CREATE TABLE run_continuation (
    source_run_id TEXT NOT NULL PRIMARY KEY,
    run_id TEXT NOT NULL
);
CREATE INDEX ix_run_continuation_run_id ON run_continuation (run_id);

CREATE TABLE "run_history" (
    "run_id" TEXT NOT NULL,
    "seq" INTEGER NOT NULL,
    "at" INTEGER NOT NULL,
    "type" TEXT NOT NULL,
    "step_id" TEXT NULL,
    "attempt" INTEGER NULL,
    "message_id" TEXT NOT NULL,
    "causation_id" TEXT NULL,
    "data" TEXT NULL,
    CONSTRAINT "pk_run_history" PRIMARY KEY ("run_id", "seq")
);
CREATE TRIGGER run_history_no_delete BEFORE DELETE ON run_history
WHEN NOT EXISTS (SELECT 1 FROM run WHERE run_id = OLD.run_id AND ended_at IS NOT NULL)
BEGIN SELECT RAISE(ABORT, 'run_history is append-only: DELETE is refused'); END;
CREATE TRIGGER run_history_no_update BEFORE UPDATE ON run_history
WHEN NOT EXISTS (SELECT 1 FROM erasure WHERE id = OLD.run_id AND NOT sealed)
    OR (NEW.run_id, NEW.seq, NEW.at, NEW.type, NEW.step_id, NEW.attempt, NEW.message_id, NEW.causation_id)
    IS NOT (OLD.run_id, OLD.seq, OLD.at, OLD.type, OLD.step_id, OLD.attempt, OLD.message_id, OLD.causation_id)
BEGIN SELECT RAISE(ABORT, 'run_history is append-only: UPDATE is refused'); END;

CREATE TABLE "run_join" (
    "run_id" TEXT NOT NULL CONSTRAINT "pk_run_join" PRIMARY KEY,
    "joined_run_id" TEXT NOT NULL,
    "at" INTEGER NOT NULL
);
CREATE INDEX "ix_run_join_joined_run_id" ON "run_join" ("joined_run_id");
CREATE TRIGGER run_join_releases_slots AFTER INSERT ON run_join
WHEN NOT EXISTS (SELECT 1 FROM run WHERE run_id = NEW.run_id)
BEGIN DELETE FROM admission_slot WHERE run_id = NEW.run_id; END;

CREATE TABLE run_label (
    run_id TEXT NOT NULL,
    label TEXT NOT NULL,
    tenant TEXT NOT NULL,
    kind TEXT NOT NULL,
    run_ended_at INTEGER,
    PRIMARY KEY (run_id, label)
);
CREATE INDEX ix_run_label_label ON run_label (label);
CREATE INDEX ix_run_label_retired ON run_label (run_ended_at) WHERE run_ended_at IS NOT NULL;

CREATE TABLE "run_rejection" (
    "message_id" TEXT NOT NULL CONSTRAINT "pk_run_rejection" PRIMARY KEY,
    "run_id" TEXT NOT NULL,
    "tenant" TEXT NOT NULL,
    "at" INTEGER NOT NULL,
    "reason" TEXT NOT NULL,
    "problems" TEXT NOT NULL,
    "watched_by" TEXT NULL
);
CREATE INDEX "ix_run_rejection_at" ON "run_rejection" ("at");
CREATE INDEX "ix_run_rejection_run_id" ON "run_rejection" ("run_id");
CREATE TRIGGER run_rejection_releases_slots AFTER INSERT ON run_rejection
WHEN NOT EXISTS (SELECT 1 FROM run WHERE run_id = NEW.run_id)
BEGIN DELETE FROM admission_slot WHERE run_id = NEW.run_id; END;

CREATE TABLE run_rerun (
    run_id TEXT NOT NULL PRIMARY KEY,
    source_run_id TEXT NOT NULL,
    original_run_id TEXT NOT NULL,
    from_step TEXT,
    requested_by TEXT NOT NULL
);
CREATE INDEX ix_run_rerun_original ON run_rerun (original_run_id);
CREATE INDEX ix_run_rerun_source ON run_rerun (source_run_id);

CREATE TABLE run_reservation (
    run_id TEXT NOT NULL,
    refusals INTEGER NOT NULL,
    plan_hash TEXT NOT NULL,
    at INTEGER NOT NULL,
    PRIMARY KEY (run_id, refusals)
);
CREATE INDEX ix_run_reservation_at ON run_reservation (at);
CREATE TRIGGER run_reservation_of_one_plan BEFORE INSERT ON run_reservation
WHEN EXISTS (SELECT 1 FROM run_reservation WHERE run_id = NEW.run_id AND refusals = NEW.refusals AND plan_hash <> NEW.plan_hash)
BEGIN SELECT RAISE(ABORT, 'run_reservation: the id is reserved for another plan'); END;

CREATE TABLE "run_scope" (
    "tenant" TEXT NOT NULL,
    "requester" TEXT NOT NULL,
    "scope" TEXT NOT NULL,
    "run_id" TEXT NOT NULL,
    CONSTRAINT "pk_run_scope" PRIMARY KEY ("tenant", "requester", "scope")
);

CREATE TABLE run_step (
    run_id TEXT NOT NULL,
    step_id TEXT NOT NULL,
    position INTEGER NOT NULL,
    state TEXT NOT NULL,
    content TEXT,
    PRIMARY KEY (run_id, step_id)
);

CREATE VIEW coord_v1_children AS
SELECT c.run_id, c.parent_run_id, r.parent_step_id, r.parent_call AS call, c.root_run_id, c.depth, r.tenant, r.name, lower(r.status) AS status,
       r.accepted_at, r.ended_at
FROM run_child c JOIN run r ON r.run_id = c.run_id;

CREATE VIEW coord_v1_history AS
SELECT run_id, seq AS id, at, type AS event, step_id, attempt, data AS detail, message_id, causation_id FROM run_history;

CREATE VIEW coord_v1_payloads AS
SELECT r.run_id, s.value ->> 'id' AS step_id, 'input' AS kind, NULL AS name, s.value -> 'input' AS body
FROM whole_run r, json_each(r.plan, '$.steps') s WHERE s.value -> 'input' IS NOT NULL
UNION ALL
SELECT r.run_id, s.value ->> 'id', 'undo-input', NULL, s.value -> '$.compensation.input'
FROM whole_run r, json_each(r.plan, '$.steps') s WHERE s.value -> '$.compensation.input' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'output', NULL, c.value -> 'output' FROM whole_run r, json_each(r.content) c WHERE c.value -> 'output' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'answer', a.key, c.value -> 'answers' -> a.key
FROM whole_run r, json_each(r.content) c, json_each(c.value, '$.answers') a
UNION ALL
SELECT r.run_id, c.key, 'question', c.value ->> '$.question.questionId', c.value -> 'question'
FROM whole_run r, json_each(r.content) c WHERE c.value -> 'question' IS NOT NULL;

CREATE VIEW coord_v1_plan_steps AS
SELECT r.run_id, s.key AS position, s.value ->> 'id' AS step_id, s.value ->> 'agentType' AS agent_type, s.value ->> 'contract' AS contract,
       coalesce(s.value -> 'dependsOn', '[]') AS depends_on, coalesce(s.value ->> 'pivot', 0) AS pivot,
       coalesce(s.value ->> 'optional', 0) AS optional, s.value ->> '$.compensation.agentType' AS undone_by,
       s.value ->> 'agents' AS agents, s.value -> 'electorate' AS electorate,
       coalesce(s.value ->> '$.decision.policy', s.value ->> '$.agreement.policy') AS policy, (s.value -> 'decision') IS NOT NULL AS decided_first,
       s.value -> 'inputFrom' AS input_from, s.value ->> 'timeoutMs' AS timeout_ms, s.value ->> '$.retry.maxAttempts' AS max_attempts,
       s.value -> 'locks' AS locks, s.value -> 'records' AS records
FROM run r, json_each(r.plan, '$.steps') s;

CREATE VIEW coord_v1_rejections AS
SELECT run_id, tenant, at, reason, problems FROM run_rejection;

CREATE VIEW coord_v1_runs AS
SELECT r.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at,
       r.failed_step, r.compensated, r.outputs, r.transaction_id, NULL AS joined_run_id, r.not_compensated, COALESCE(r.priority, 'normal') AS priority, r.fairness_key, r.plan -> 'locks' AS locks
FROM run r
UNION ALL
SELECT j.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at,
       r.failed_step, r.compensated, r.outputs, r.transaction_id, r.run_id, r.not_compensated, COALESCE(r.priority, 'normal') AS priority, r.fairness_key, r.plan -> 'locks' AS locks
FROM run_join j JOIN run r ON r.run_id = j.joined_run_id;

CREATE VIEW coord_v1_steps AS
SELECT r.run_id, s.key AS position, s.value ->> 'id' AS step_id, s.value ->> 'agentType' AS agent_type,
       s.value ->> 'status' AS status, s.value ->> 'attempt' AS attempt, s.value ->> 'reason' AS reason, s.value ->> 'detail' AS detail,
       s.value ->> 'incidentId' AS incident_id, s.value ->> 'waitingOn' AS waiting_on,
       CAST(ROUND(unixepoch(s.value ->> 'waitEndsAt', 'subsec') * 1000) AS INTEGER) * 1000 AS wait_ends_at, s.value ->> 'questionId' AS question_id,
       s.value ->> 'percent' AS percent, s.value ->> 'note' AS note, s.value ->> 'completedAs' AS completed_as,
       coalesce(s.value ->> 'inDoubt', 0) AS in_doubt,
       CAST(ROUND(unixepoch(s.value ->> 'startedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS started_at,
       CAST(ROUND(unixepoch(s.value ->> 'endedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS ended_at,
       CAST(ROUND(unixepoch(s.value ->> 'sentAt', 'subsec') * 1000) AS INTEGER) * 1000 AS sent_at,
       s.value ->> 'waitedMs' AS waited_ms, s.value ->> 'workedMs' AS worked_ms,
       CAST(ROUND(unixepoch(s.value ->> 'askedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS asked_at
FROM whole_run r, json_each(r.steps) s;

CREATE VIEW own_rejection AS SELECT r.run_id, r.at, r.reason, r.problems FROM run_rejection r;

CREATE VIEW own_run AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND instr(r.steps, '"missing":') > 0 THEN (SELECT json_group_array(m.entry) FROM (
           SELECT (s.value ->> 'id') || ': ' || w.value AS entry FROM json_each(r.steps) s, json_each(s.value, '$.missing') w
           ORDER BY s.key, w.key LIMIT 100) m) END AS missing FROM whole_run r
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND instr(r.steps, '"missing":') > 0 THEN (SELECT json_group_array(m.entry) FROM (
           SELECT (s.value ->> 'id') || ': ' || w.value AS entry FROM json_each(r.steps) s, json_each(s.value, '$.missing') w
           ORDER BY s.key, w.key LIMIT 100) m) END AS missing FROM run_join j JOIN whole_run r ON r.run_id = j.joined_run_id;

CREATE VIEW retired_run AS
SELECT id FROM erasure UNION ALL SELECT r.id FROM refused_run r WHERE NOT EXISTS (SELECT 1 FROM erasure e WHERE e.id = r.id);

CREATE VIEW whole_run AS
SELECT r.run_id, r.version, r.status, r.tenant, r.requester, r.business_scope, r.name, r.plan_hash, r.plan,
       r.accepted_at, r.deadline_at, r.ended_at, r.reason, r.failed_step, r.ending, r.history_count, r.compensated, r.outputs,
       r.transaction_id, r.hops, r.trace_parent, r.parent_call, r.parent_run_id, r.parent_step_id, r.stood_until, r.watched_by, r.not_compensated,
       r.budgets, r.locks, r.priority, r.fairness_key, r.tree_root_id,
       CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '[' || group_concat(state, ',') || ']'
           FROM (SELECT s.state FROM run_step s WHERE s.run_id = r.run_id ORDER BY s.position)) ELSE r.steps END AS steps,
       CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '{' || group_concat(json_quote(step_id) || ':' || content, ',') || '}'
           FROM (SELECT s.step_id, s.content FROM run_step s WHERE s.run_id = r.run_id ORDER BY s.position)) ELSE r.content END AS content
FROM run r;
