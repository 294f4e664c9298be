--- The lane of a claim. Older workers leave the defaults: normal priority and no fairness key.
ALTER TABLE step_claim ADD COLUMN turn_rank INTEGER NOT NULL DEFAULT 2;
ALTER TABLE step_claim ADD COLUMN fairness_key TEXT NOT NULL DEFAULT '';
CREATE INDEX ix_step_claim_lane ON step_claim (agent_type, turn_rank, tenant, fairness_key, expires_at) WHERE state <> 'done' AND (owner IS NULL OR turn_rank = 0);
