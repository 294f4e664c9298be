ALTER TABLE coordination.step_claim ADD needs_contract text;

ALTER TABLE coordination.step_claim ADD needs_definition text;

CREATE INDEX ix_step_claim_cancelled ON coordination.step_claim (owner) WHERE state = 'open' AND cancel_requested;

CREATE INDEX ix_step_claim_needs ON coordination.step_claim (agent_type) WHERE state = 'open' AND (needs_contract IS NOT NULL OR needs_definition IS NOT NULL);

CREATE INDEX ix_step_claim_stopped ON coordination.step_claim (claimed_at) WHERE state = 'done' AND cancel_requested AND epoch > 0;
