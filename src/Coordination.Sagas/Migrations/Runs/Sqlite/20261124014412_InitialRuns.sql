CREATE TABLE "agent_instance" (
    "agent_type" TEXT NOT NULL,
    "instance" TEXT NOT NULL,
    "build" TEXT NOT NULL,
    "contracts" TEXT NOT NULL,
    "compensates" INTEGER NOT NULL,
    "last_seen_at" INTEGER NOT NULL,
    CONSTRAINT "pk_agent_instance" PRIMARY KEY ("agent_type", "instance")
);

CREATE TABLE "agent_type" (
    "agent_type" TEXT NOT NULL CONSTRAINT "pk_agent_type" PRIMARY KEY,
    "first_seen_at" INTEGER NOT NULL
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
    "trace_parent" TEXT NULL
);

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

CREATE TABLE "run_join" (
    "run_id" TEXT NOT NULL CONSTRAINT "pk_run_join" PRIMARY KEY,
    "joined_run_id" TEXT NOT NULL,
    "at" INTEGER NOT NULL
);

CREATE TABLE "run_rejection" (
    "message_id" TEXT NOT NULL CONSTRAINT "pk_run_rejection" PRIMARY KEY,
    "run_id" TEXT NOT NULL,
    "tenant" TEXT NOT NULL,
    "at" INTEGER NOT NULL,
    "reason" TEXT NOT NULL,
    "problems" TEXT NOT NULL
);

CREATE TABLE "run_scope" (
    "tenant" TEXT NOT NULL,
    "requester" TEXT NOT NULL,
    "scope" TEXT NOT NULL,
    "run_id" TEXT NOT NULL,
    CONSTRAINT "pk_run_scope" PRIMARY KEY ("tenant", "requester", "scope")
);

CREATE INDEX "ix_run_accepted_at" ON "run" ("accepted_at");

CREATE INDEX "ix_run_rejection_run_id" ON "run_rejection" ("run_id");

CREATE TRIGGER run_history_no_update BEFORE UPDATE ON run_history
BEGIN SELECT RAISE(ABORT, 'run_history is append-only: UPDATE is refused'); END;

CREATE TRIGGER run_history_no_delete BEFORE DELETE ON run_history
WHEN NOT EXISTS (SELECT 1 FROM run WHERE run_id = OLD.run_id AND ended_at IS NOT NULL)
BEGIN SELECT RAISE(ABORT, 'run_history is append-only: DELETE is refused'); END;

CREATE VIEW coord_v1_runs AS
SELECT r.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at,
       r.ended_at, r.failed_step, r.compensated, r.outputs, r.transaction_id, NULL AS joined_run_id
FROM run r
UNION ALL
SELECT j.run_id, r.tenant, r.name, lower(r.status), r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at,
       r.ended_at, r.failed_step, r.compensated, r.outputs, r.transaction_id, r.run_id
FROM run_join j JOIN run r ON r.run_id = j.joined_run_id;

CREATE VIEW coord_v1_steps AS
SELECT r.run_id, s.key AS position, s.value ->> 'id' AS step_id, s.value ->> 'agentType' AS agent_type,
       s.value ->> 'status' AS status, s.value ->> 'attempt' AS attempt, s.value ->> 'reason' AS reason, s.value ->> 'detail' AS detail,
       s.value ->> 'incidentId' AS incident_id, s.value ->> 'waitingOn' AS waiting_on,
       CAST(ROUND(unixepoch(s.value ->> 'waitEndsAt', 'subsec') * 1000) AS INTEGER) * 1000 AS wait_ends_at, s.value ->> 'questionId' AS question_id,
       s.value ->> 'percent' AS percent, s.value ->> 'note' AS note, s.value ->> 'completedAs' AS completed_as,
       coalesce(s.value ->> 'inDoubt', 0) AS in_doubt,
       CAST(ROUND(unixepoch(s.value ->> 'startedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS started_at,
       CAST(ROUND(unixepoch(s.value ->> 'endedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS ended_at
FROM run r, json_each(r.steps) s;

CREATE VIEW coord_v1_history AS
SELECT run_id, seq AS id, at, type AS event, step_id, attempt, data AS detail, message_id, causation_id FROM run_history;

CREATE VIEW coord_v1_rejections AS
SELECT run_id, tenant, at, reason, problems FROM run_rejection;

CREATE VIEW coord_v1_agents AS
SELECT agent_type, instance, build, contracts, compensates, last_seen_at FROM agent_instance;
