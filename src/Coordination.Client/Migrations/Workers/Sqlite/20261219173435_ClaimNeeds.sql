ALTER TABLE "step_claim" ADD "needs_contract" TEXT NULL;

ALTER TABLE "step_claim" ADD "needs_definition" TEXT NULL;

CREATE INDEX "ix_step_claim_cancelled" ON "step_claim" ("owner") WHERE state = 'open' AND cancel_requested;

CREATE INDEX "ix_step_claim_needs" ON "step_claim" ("agent_type") WHERE state = 'open' AND (needs_contract IS NOT NULL OR needs_definition IS NOT NULL);

CREATE INDEX "ix_step_claim_stopped" ON "step_claim" ("claimed_at") WHERE state = 'done' AND cancel_requested AND epoch > 0;
