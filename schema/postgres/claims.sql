-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.step_claim (
    id uuid NOT NULL,
    run_id uuid NOT NULL,
    step_id character varying(64) NOT NULL,
    attempt integer NOT NULL,
    compensating boolean NOT NULL,
    agent_type character varying(64) NOT NULL,
    tenant text NOT NULL,
    state character varying(8) NOT NULL,
    owner text,
    epoch bigint NOT NULL,
    crashes integer NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    cancel_requested boolean NOT NULL,
    message bytea NOT NULL,
    envelope text NOT NULL,
    created_at timestamp with time zone NOT NULL,
    claimed_at timestamp with time zone NOT NULL,
    needs_contract text,
    needs_definition text,
    wakes integer NOT NULL DEFAULT 0,
    held boolean NOT NULL DEFAULT false,
    held_places text,
    turn_rank integer NOT NULL DEFAULT 2,
    fairness_key text NOT NULL DEFAULT ''::text,
    abandoned boolean NOT NULL DEFAULT false,
    worked_ms bigint NOT NULL DEFAULT 0,
    CONSTRAINT pk_step_claim PRIMARY KEY (id)
);
CREATE INDEX ix_step_claim_cancelled ON coordination.step_claim USING btree (owner) WHERE state::text = 'open'::text AND cancel_requested;
CREATE INDEX ix_step_claim_done ON coordination.step_claim USING btree (expires_at) WHERE state::text = 'done'::text;
CREATE INDEX ix_step_claim_held ON coordination.step_claim USING btree (run_id) WHERE held_places IS NOT NULL;
CREATE INDEX ix_step_claim_lane ON coordination.step_claim USING btree (agent_type, turn_rank, tenant, fairness_key, expires_at) WHERE state::text <> 'done'::text AND (owner IS NULL OR turn_rank = 0);
CREATE INDEX ix_step_claim_needs ON coordination.step_claim USING btree (agent_type) WHERE state::text = 'open'::text AND (needs_contract IS NOT NULL OR needs_definition IS NOT NULL);
CREATE INDEX ix_step_claim_open ON coordination.step_claim USING btree (agent_type, expires_at) WHERE state::text = 'open'::text;
CREATE UNIQUE INDEX ix_step_claim_run_id_step_id_attempt_compensating ON coordination.step_claim USING btree (run_id, step_id, attempt, compensating);
CREATE INDEX ix_step_claim_stopped ON coordination.step_claim USING btree (claimed_at) WHERE state::text = 'done'::text AND cancel_requested AND epoch > 0;
CREATE TRIGGER step_claim_stays_erased BEFORE INSERT ON coordination.step_claim FOR EACH ROW EXECUTE FUNCTION coordination.erasure_guard();

CREATE OR REPLACE VIEW coordination.coord_v1_agent_work AS
SELECT agent_type, owner, count(*) AS claims, count(since) AS waiting, min(since) AS oldest_wait_at
FROM (SELECT agent_type, owner,
             CASE WHEN expires_at <= statement_timestamp() THEN expires_at
                  WHEN owner IS NULL AND (needs_contract IS NOT NULL OR needs_definition IS NOT NULL) THEN created_at END AS since
      FROM coordination.step_claim WHERE state = 'open') AS open
GROUP BY agent_type, owner;

CREATE OR REPLACE VIEW coordination.coord_v1_claims AS
SELECT run_id, step_id, attempt, compensating, agent_type, tenant, state, owner, epoch, crashes, expires_at, cancel_requested, created_at, claimed_at, needs_contract, needs_definition FROM coordination.step_claim;

CREATE OR REPLACE VIEW coordination.coord_v1_waits AS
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
FROM (SELECT r.run_id, s.value ->> 'id' AS step_id, s.value ->> 'status' AS status, (s.value ->> 'attempt')::int AS attempt,
             COALESCE(c.agent_type, s.value ->> 'agentType') AS agent_type, s.value ->> 'waitingOn' AS waiting_on,
             s.value -> 'wait' ->> 'reason' AS reported, c.expires_at,
             (s.value -> 'wait' ->> 'until')::timestamptz AS reported_end,
             (s.value -> 'wait' ->> 'since')::timestamptz AS reported_since,
             (s.value ->> 'sentAt')::timestamptz AS sent_at,
             (s.value ->> 'accountedUntil')::timestamptz AS accounted_until,
             (s.value ->> 'waitEndsAt')::timestamptz AS wait_ends_at,
             (s.value ->> 'askedAt')::timestamptz AS asked_at, s.value ->> 'questionId' AS question_id,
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
                  WHEN c.id IS NULL THEN CASE WHEN NOT EXISTS (SELECT 1 FROM coordination.agent_type t WHERE t.agent_type = s.value ->> 'agentType' AND NOT t.claims) THEN 'queued' END
                  WHEN c.expires_at <= statement_timestamp() THEN 'queued'
                  WHEN c.owner IS NOT NULL THEN NULL
                  WHEN c.needs_contract IS NOT NULL OR c.needs_definition IS NOT NULL THEN 'no-compatible-worker'
                  WHEN s.value -> 'wait' ->> 'reason' IS NOT NULL THEN 'reported'
                  -- The worker's report has not arrived, or its release sends none.
                  WHEN c.held THEN 'paused' ELSE 'suspended' END AS state
      FROM coordination.whole_run r CROSS JOIN LATERAL json_array_elements(r.steps::json) AS s(value)
      LEFT JOIN coordination.step_claim c ON c.run_id = r.run_id AND c.step_id = s.value ->> 'id' AND c.attempt = (s.value ->> 'attempt')::int
          AND c.compensating = (s.value ->> 'status' = 'compensating')
      WHERE r.ended_at IS NULL) AS steps
WHERE state IS NOT NULL;
