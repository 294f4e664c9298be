-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE "step_claim" (
    "id" TEXT NOT NULL CONSTRAINT "pk_step_claim" PRIMARY KEY,
    "run_id" TEXT NOT NULL,
    "step_id" TEXT NOT NULL,
    "attempt" INTEGER NOT NULL,
    "compensating" INTEGER NOT NULL,
    "agent_type" TEXT NOT NULL,
    "tenant" TEXT NOT NULL,
    "state" TEXT NOT NULL,
    "owner" TEXT NULL,
    "epoch" INTEGER NOT NULL,
    "crashes" INTEGER NOT NULL,
    "expires_at" INTEGER NOT NULL,
    "cancel_requested" INTEGER NOT NULL,
    "message" BLOB NOT NULL,
    "envelope" TEXT NOT NULL,
    "created_at" INTEGER NOT NULL,
    "claimed_at" INTEGER NOT NULL,
    "needs_contract" TEXT NULL,
    "needs_definition" TEXT NULL,
    "wakes" INTEGER NOT NULL DEFAULT 0,
    "held" INTEGER NOT NULL DEFAULT 0,
    "held_places" TEXT NULL,
    turn_rank INTEGER NOT NULL DEFAULT 2,
    fairness_key TEXT NOT NULL DEFAULT '',
    abandoned INTEGER NOT NULL DEFAULT 0,
    worked_ms INTEGER NOT NULL DEFAULT 0
);
CREATE INDEX "ix_step_claim_cancelled" ON "step_claim" ("owner") WHERE state = 'open' AND cancel_requested;
CREATE INDEX "ix_step_claim_done" ON "step_claim" ("expires_at") WHERE state = 'done';
CREATE INDEX "ix_step_claim_held" ON "step_claim" ("run_id") WHERE held_places IS NOT NULL;
CREATE INDEX ix_step_claim_lane ON step_claim (agent_type, turn_rank, tenant, fairness_key, expires_at) WHERE state <> 'done' AND (owner IS NULL OR turn_rank = 0);
CREATE INDEX "ix_step_claim_needs" ON "step_claim" ("agent_type") WHERE state = 'open' AND (needs_contract IS NOT NULL OR needs_definition IS NOT NULL);
CREATE INDEX "ix_step_claim_open" ON "step_claim" ("agent_type", "expires_at") WHERE state = 'open';
CREATE UNIQUE INDEX "ix_step_claim_run_id_step_id_attempt_compensating" ON "step_claim" ("run_id", "step_id", "attempt", "compensating");
CREATE INDEX "ix_step_claim_stopped" ON "step_claim" ("claimed_at") WHERE state = 'done' AND cancel_requested AND epoch > 0;
CREATE TRIGGER step_claim_stays_erased BEFORE INSERT ON step_claim WHEN EXISTS (SELECT 1 FROM erasure WHERE id = NEW.run_id AND sealed)
BEGIN SELECT RAISE(IGNORE); END;

CREATE VIEW coord_v1_agent_work AS
SELECT agent_type, owner, count(*) AS claims, count(since) AS waiting, min(since) AS oldest_wait_at
FROM (SELECT agent_type, owner,
             CASE WHEN expires_at <= CAST(unixepoch('subsec') * 1000000 AS INTEGER) THEN expires_at
                  WHEN owner IS NULL AND (needs_contract IS NOT NULL OR needs_definition IS NOT NULL) THEN created_at END AS since
      FROM step_claim WHERE state = 'open') AS open
GROUP BY agent_type, owner;

CREATE VIEW coord_v1_claims AS SELECT run_id, step_id, attempt, compensating, agent_type, tenant, state, owner, epoch, crashes, expires_at, cancel_requested, created_at, claimed_at, needs_contract, needs_definition FROM step_claim;

CREATE VIEW coord_v1_waits AS
SELECT run_id, step_id, status, attempt, agent_type,
       CASE WHEN state = 'reported' THEN reported ELSE state END AS reason,
       CASE WHEN state = 'queued' THEN 'agent ' || agent_type
            WHEN state = 'no-compatible-worker' THEN 'agent ' || agent_type || ' with ' || needs
            WHEN state = 'paused' THEN 'the end of a stop'
            WHEN state = 'suspended' THEN 'a child run or the end of a backoff'
            ELSE waiting_on END AS waits_for,
       CASE WHEN state = 'queued' THEN COALESCE(expires_at, sent_at)
            WHEN state IN ('lock', 'start-time', 'concurrency-limit') THEN reported_since
            WHEN state = 'human-input' AND asked_at IS NOT NULL THEN asked_at
            WHEN state <> 'ballot' AND accounted_until > sent_at THEN accounted_until ELSE sent_at END AS since,
       CASE WHEN state IN ('reported', 'start-time') THEN reported_end WHEN status NOT IN ('dispatched', 'compensating') THEN wait_ends_at END AS ends_at,
       question_id
FROM (SELECT r.run_id, s.value ->> 'id' AS step_id, s.value ->> 'status' AS status, s.value ->> 'attempt' AS attempt,
             COALESCE(c.agent_type, s.value ->> 'agentType') AS agent_type, s.value ->> 'waitingOn' AS waiting_on,
             s.value -> 'wait' ->> 'reason' AS reported, c.expires_at,
             CAST(ROUND(unixepoch(s.value -> 'wait' ->> 'until', 'subsec') * 1000) AS INTEGER) * 1000 AS reported_end,
             CAST(ROUND(unixepoch(s.value -> 'wait' ->> 'since', 'subsec') * 1000) AS INTEGER) * 1000 AS reported_since,
             CAST(ROUND(unixepoch(s.value ->> 'sentAt', 'subsec') * 1000) AS INTEGER) * 1000 AS sent_at,
             CAST(ROUND(unixepoch(s.value ->> 'accountedUntil', 'subsec') * 1000) AS INTEGER) * 1000 AS accounted_until,
             CAST(ROUND(unixepoch(s.value ->> 'waitEndsAt', 'subsec') * 1000) AS INTEGER) * 1000 AS wait_ends_at,
             CAST(ROUND(unixepoch(s.value ->> 'askedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS asked_at, s.value ->> 'questionId' AS question_id,
             COALESCE('contract ' || c.needs_contract || COALESCE(', definition ' || c.needs_definition, ''), 'definition ' || c.needs_definition) AS needs,
             CASE WHEN s.value ->> 'status' IN ('pending', 'compensation-wait') AND s.value -> 'wait' ->> 'reason' = 'lock' THEN 'lock'
                  WHEN s.value ->> 'status' = 'pending' AND s.value -> 'wait' ->> 'reason' = 'start-time' THEN 'start-time'
                  WHEN s.value ->> 'status' = 'pending' AND s.value -> 'wait' ->> 'reason' = 'concurrency-limit' THEN 'concurrency-limit'
                  WHEN s.value ->> 'status' IN ('retry-wait', 'compensation-wait') THEN 'backoff'
                  WHEN s.value ->> 'status' = 'input-wait' THEN 'human-input'
                  WHEN s.value ->> 'status' = 'ballot-wait' THEN 'ballot'
                  WHEN s.value ->> 'status' NOT IN ('dispatched', 'compensating') OR c.state = 'done' THEN NULL
                  -- An external worker takes no claim, so only its own report says that it waits.
                  WHEN c.id IS NULL AND s.value -> 'wait' ->> 'reason' IS NOT NULL THEN 'reported'
                  WHEN c.id IS NULL THEN CASE WHEN NOT EXISTS (SELECT 1 FROM agent_type t WHERE t.agent_type = s.value ->> 'agentType' AND NOT t.claims) THEN 'queued' END
                  WHEN c.expires_at <= CAST(unixepoch('subsec') * 1000000 AS INTEGER) THEN 'queued'
                  WHEN c.owner IS NOT NULL THEN NULL
                  WHEN c.needs_contract IS NOT NULL OR c.needs_definition IS NOT NULL THEN 'no-compatible-worker'
                  WHEN s.value -> 'wait' ->> 'reason' IS NOT NULL THEN 'reported'
                  -- The worker's report has not arrived, or its release sends none.
                  WHEN c.held THEN 'paused' ELSE 'suspended' END AS state
      FROM whole_run r CROSS JOIN json_each(r.steps) AS s
      LEFT JOIN step_claim c ON c.run_id = r.run_id AND c.step_id = s.value ->> 'id' AND c.attempt = s.value ->> 'attempt'
          AND c.compensating = (s.value ->> 'status' = 'compensating')
      WHERE r.ended_at IS NULL) AS steps
WHERE state IS NOT NULL;
