CREATE TABLE coordination.decision_use (
    ballot_id uuid NOT NULL,
    effect_key character varying(64) NOT NULL,
    run_id uuid NOT NULL,
    step_id character varying(64) NOT NULL,
    used_at timestamp with time zone NOT NULL,
    CONSTRAINT pk_decision_use PRIMARY KEY (ballot_id)
);
