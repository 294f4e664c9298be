DO $EF$
BEGIN
    IF NOT EXISTS(SELECT 1 FROM pg_namespace WHERE nspname = 'coordination') THEN
        CREATE SCHEMA coordination;
    END IF;
END $EF$;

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
    CONSTRAINT pk_step_claim PRIMARY KEY (id)
);

CREATE INDEX ix_step_claim_done ON coordination.step_claim (expires_at) WHERE state = 'done';

CREATE INDEX ix_step_claim_open ON coordination.step_claim (agent_type, expires_at) WHERE state = 'open';

CREATE UNIQUE INDEX ix_step_claim_run_id_step_id_attempt_compensating ON coordination.step_claim (run_id, step_id, attempt, compensating);
