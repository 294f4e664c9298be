--- Adds the contracts of agent types, and how long a step has waited and worked. Workers of 0.1.0 claim their commands
--- without announcing that, so the migration infers it from their claims.
ALTER TABLE "agent_type" ADD "claims" INTEGER NOT NULL DEFAULT 0;

CREATE TABLE "agent_contract" (
    "agent_type" TEXT NOT NULL,
    "contract" TEXT NOT NULL,
    CONSTRAINT "pk_agent_contract" PRIMARY KEY ("agent_type", "contract")
);

CREATE TABLE "agent_order" (
    "token" TEXT NOT NULL CONSTRAINT "pk_agent_order" PRIMARY KEY,
    "agent_type" TEXT NOT NULL,
    "time_ms" INTEGER NOT NULL,
    "sent_at" INTEGER NULL,
    "created_at" INTEGER NOT NULL
);

CREATE INDEX "ix_agent_order_held" ON "agent_order" ("agent_type", "created_at") WHERE sent_at IS NULL;

CREATE INDEX "ix_agent_order_sent" ON "agent_order" ("agent_type") WHERE sent_at IS NOT NULL;

INSERT INTO agent_contract (agent_type, contract)
SELECT DISTINCT i.agent_type, c.value FROM agent_instance i, json_each(i.contracts) c;

DROP VIEW coord_v1_steps;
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
       s.value ->> 'waitedMs' AS waited_ms, s.value ->> 'workedMs' AS worked_ms
FROM run r, json_each(r.steps) s;
