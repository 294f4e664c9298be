--- Adds the contracts of agent types, and how long a step has waited and worked. Workers of 0.1.0 claim their commands
--- without announcing that, so the migration infers it from their claims.
ALTER TABLE coordination.agent_type ADD claims boolean NOT NULL DEFAULT FALSE;

CREATE TABLE coordination.agent_contract (
    agent_type text NOT NULL,
    contract text NOT NULL,
    CONSTRAINT pk_agent_contract PRIMARY KEY (agent_type, contract)
);

CREATE TABLE coordination.agent_order (
    token uuid NOT NULL,
    agent_type text NOT NULL,
    time_ms bigint NOT NULL,
    sent_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    CONSTRAINT pk_agent_order PRIMARY KEY (token)
);

CREATE INDEX ix_agent_order_held ON coordination.agent_order (agent_type, created_at) WHERE sent_at IS NULL;

CREATE INDEX ix_agent_order_sent ON coordination.agent_order (agent_type) WHERE sent_at IS NOT NULL;

INSERT INTO coordination.agent_contract (agent_type, contract)
SELECT DISTINCT i.agent_type, c.contract FROM coordination.agent_instance i CROSS JOIN LATERAL json_array_elements_text(i.contracts::json) AS c(contract);

DO $$ BEGIN
    IF to_regclass('coordination.step_claim') IS NOT NULL THEN
        UPDATE coordination.agent_type SET claims = TRUE WHERE agent_type IN (SELECT agent_type FROM coordination.step_claim);
    END IF;
END $$;

CREATE OR REPLACE VIEW coordination.coord_v1_steps AS
SELECT r.run_id, (s.place - 1)::int AS position, s.step ->> 'id' AS step_id, s.step ->> 'agentType' AS agent_type,
       s.step ->> 'status' AS status, (s.step ->> 'attempt')::int AS attempt, s.step ->> 'reason' AS reason, s.step ->> 'detail' AS detail,
       s.step ->> 'incidentId' AS incident_id, s.step ->> 'waitingOn' AS waiting_on,
       (s.step ->> 'waitEndsAt')::timestamptz AS wait_ends_at, s.step ->> 'questionId' AS question_id, (s.step ->> 'percent')::int AS percent,
       s.step ->> 'note' AS note, (s.step ->> 'completedAs')::int AS completed_as, coalesce((s.step ->> 'inDoubt')::boolean, false) AS in_doubt,
       (s.step ->> 'startedAt')::timestamptz AS started_at, (s.step ->> 'endedAt')::timestamptz AS ended_at,
       (s.step ->> 'sentAt')::timestamptz AS sent_at, (s.step ->> 'waitedMs')::bigint AS waited_ms, (s.step ->> 'workedMs')::bigint AS worked_ms
FROM coordination.run r CROSS JOIN LATERAL json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place);
