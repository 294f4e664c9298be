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
    "claimed_at" INTEGER NOT NULL
);

CREATE INDEX "ix_step_claim_done" ON "step_claim" ("expires_at") WHERE state = 'done';

CREATE INDEX "ix_step_claim_open" ON "step_claim" ("agent_type", "expires_at") WHERE state = 'open';

CREATE UNIQUE INDEX "ix_step_claim_run_id_step_id_attempt_compensating" ON "step_claim" ("run_id", "step_id", "attempt", "compensating");
