CREATE TABLE "decision_use" (
    "ballot_id" TEXT NOT NULL CONSTRAINT "pk_decision_use" PRIMARY KEY,
    "effect_key" TEXT NOT NULL,
    "run_id" TEXT NOT NULL,
    "step_id" TEXT NOT NULL,
    "used_at" INTEGER NOT NULL
);
