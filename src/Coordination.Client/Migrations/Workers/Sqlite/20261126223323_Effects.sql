CREATE TABLE "effect" (
    "tenant" TEXT NOT NULL,
    "effect_key" TEXT NOT NULL,
    "run_id" TEXT NOT NULL,
    "step_id" TEXT NOT NULL,
    "compensating" INTEGER NOT NULL,
    "tool" TEXT NOT NULL,
    "class" TEXT NOT NULL,
    "scope" TEXT NOT NULL,
    "args_hash" TEXT NOT NULL,
    "status" TEXT NOT NULL,
    "calls" INTEGER NOT NULL,
    "version" INTEGER NOT NULL,
    "created_at" INTEGER NOT NULL,
    "changed_at" INTEGER NOT NULL,
    CONSTRAINT "pk_effect" PRIMARY KEY ("tenant", "effect_key")
);

CREATE TABLE "effect_guard" (
    "tenant" TEXT NOT NULL,
    "guard" TEXT NOT NULL,
    "effect_key" TEXT NOT NULL,
    "tool" TEXT NOT NULL,
    "run_id" TEXT NOT NULL,
    "step_id" TEXT NOT NULL,
    "held_until" INTEGER NOT NULL,
    CONSTRAINT "pk_effect_guard" PRIMARY KEY ("tenant", "guard")
);

CREATE TABLE "effect_journal" (
    "run_id" TEXT NOT NULL,
    "seq" INTEGER NOT NULL,
    "kind" TEXT NOT NULL,
    "step_id" TEXT NOT NULL,
    "compensating" INTEGER NOT NULL,
    "attempt" INTEGER NOT NULL,
    "epoch" INTEGER NOT NULL,
    "worker" TEXT NOT NULL,
    "at" INTEGER NOT NULL,
    "definition" TEXT NULL,
    "tool" TEXT NULL,
    "class" TEXT NULL,
    "effect_key" TEXT NULL,
    "args_hash" TEXT NULL,
    "args" BLOB NULL,
    "status" TEXT NULL,
    "result" BLOB NULL,
    "code" TEXT NULL,
    "detail" TEXT NULL,
    "retry_at" INTEGER NULL,
    "model" TEXT NULL,
    "input_tokens" INTEGER NULL,
    "output_tokens" INTEGER NULL,
    "cost_micro_usd" INTEGER NULL,
    "duration_ms" INTEGER NULL,
    "trace_id" TEXT NULL,
    "hash" BLOB NOT NULL,
    CONSTRAINT "pk_effect_journal" PRIMARY KEY ("run_id", "seq")
);

CREATE TABLE "retry_budget" (
    "backend" TEXT NOT NULL,
    "slot" INTEGER NOT NULL,
    "worker" TEXT NOT NULL,
    "firsts" INTEGER NOT NULL,
    "retries" INTEGER NOT NULL,
    CONSTRAINT "pk_retry_budget" PRIMARY KEY ("backend", "slot", "worker")
);

CREATE INDEX "ix_effect_doubt" ON "effect" ("changed_at") WHERE status = 'indoubt';

CREATE INDEX "ix_effect_run" ON "effect" ("run_id");

CREATE INDEX "ix_effect_guard_until" ON "effect_guard" ("held_until");

CREATE INDEX "ix_effect_journal_first" ON "effect_journal" ("at") WHERE seq = 1;

CREATE TRIGGER effect_journal_no_update BEFORE UPDATE ON effect_journal
BEGIN SELECT RAISE(ABORT, 'effect_journal is append-only: UPDATE is refused'); END;

CREATE TRIGGER effect_journal_no_replace BEFORE INSERT ON effect_journal
WHEN EXISTS (SELECT 1 FROM effect_journal WHERE run_id = NEW.run_id AND seq = NEW.seq)
BEGIN SELECT RAISE(ABORT, 'effect_journal is append-only: REPLACE is refused'); END;

CREATE TRIGGER effect_journal_no_delete BEFORE DELETE ON effect_journal
WHEN OLD.at > (unixepoch('now') - 30 * 86400) * 1000000
BEGIN SELECT RAISE(ABORT, 'effect_journal is append-only: DELETE is refused'); END;

CREATE VIEW coord_v1_effects AS
SELECT tenant, effect_key, run_id, step_id, compensating, tool, class, scope, status, calls, created_at, changed_at FROM effect;

CREATE VIEW coord_v1_journal AS
SELECT run_id, seq, at, kind, step_id, compensating, attempt, epoch, worker, definition, tool, class, effect_key, args_hash, status, code, detail,
       model, input_tokens, output_tokens, cost_micro_usd, duration_ms, trace_id FROM effect_journal;
