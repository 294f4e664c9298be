-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE "decision_use" (
    "ballot_id" TEXT NOT NULL CONSTRAINT "pk_decision_use" PRIMARY KEY,
    "effect_key" TEXT NOT NULL,
    "run_id" TEXT NOT NULL,
    "step_id" TEXT NOT NULL,
    "used_at" INTEGER NOT NULL
);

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
CREATE INDEX "ix_effect_created" ON "effect" ("created_at", "effect_key");
CREATE INDEX "ix_effect_doubt" ON "effect" ("changed_at") WHERE status = 'indoubt';
CREATE INDEX "ix_effect_run" ON "effect" ("run_id");

CREATE TABLE "effect_guard" (
    "tenant" TEXT NOT NULL,
    "guard" TEXT NOT NULL,
    "effect_key" TEXT NOT NULL,
    "tool" TEXT NOT NULL,
    "run_id" TEXT NOT NULL,
    "step_id" TEXT NOT NULL,
    "held_until" INTEGER NOT NULL,
    allowance TEXT,
    amount TEXT,
    CONSTRAINT "pk_effect_guard" PRIMARY KEY ("tenant", "guard")
);
CREATE INDEX ix_effect_guard_allowance ON effect_guard (allowance) WHERE allowance IS NOT NULL;
CREATE INDEX ix_effect_guard_effect ON effect_guard (effect_key);
CREATE INDEX "ix_effect_guard_until" ON "effect_guard" ("held_until");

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
CREATE INDEX "ix_effect_journal_first" ON "effect_journal" ("at") WHERE seq = 1;
CREATE TRIGGER effect_journal_no_delete BEFORE DELETE ON effect_journal
WHEN OLD.at > (unixepoch('now') - 30 * 86400) * 1000000
BEGIN SELECT RAISE(ABORT, 'effect_journal is append-only: DELETE is refused'); END;
CREATE TRIGGER effect_journal_no_replace BEFORE INSERT ON effect_journal
WHEN EXISTS (SELECT 1 FROM effect_journal WHERE run_id = NEW.run_id AND seq = NEW.seq)
BEGIN SELECT RAISE(ABORT, 'effect_journal is append-only: REPLACE is refused'); END;
CREATE TRIGGER effect_journal_no_update BEFORE UPDATE ON effect_journal
WHEN NOT EXISTS (SELECT 1 FROM erasure WHERE id = OLD.run_id AND NOT sealed)
    OR (NEW.run_id, NEW.seq, NEW.kind, NEW.step_id, NEW.compensating, NEW.attempt, NEW.epoch, NEW.worker, NEW.at, NEW.definition,
        NEW.effect_key, NEW.effect_key || NEW.tool, NEW.class, NEW.status, NEW.code, NEW.retry_at, NEW.model, NEW.input_tokens,
        NEW.output_tokens, NEW.cost_micro_usd, NEW.duration_ms, NEW.trace_id)
    IS NOT (OLD.run_id, OLD.seq, OLD.kind, OLD.step_id, OLD.compensating, OLD.attempt, OLD.epoch, OLD.worker, OLD.at, OLD.definition,
        OLD.effect_key, OLD.effect_key || OLD.tool, OLD.class, OLD.status, OLD.code, OLD.retry_at, OLD.model, OLD.input_tokens,
        OLD.output_tokens, OLD.cost_micro_usd, OLD.duration_ms, OLD.trace_id)
BEGIN SELECT RAISE(ABORT, 'effect_journal is append-only: UPDATE is refused'); END;
CREATE TRIGGER effect_journal_spend AFTER INSERT ON effect_journal WHEN NEW.kind IN ('intent', 'outcome') AND length(NEW.effect_key) <= 100
    AND ((NEW.tool LIKE 'model@%' AND NEW.class = 'pure') OR NEW.cost_micro_usd IS NOT NULL OR NEW.input_tokens IS NOT NULL)
BEGIN
    INSERT INTO spend (run_id, step_id, attempt, epoch, effect_key, at, state, agent_type, tenant)
    SELECT NEW.run_id, NEW.step_id, NEW.attempt, NEW.epoch, NEW.effect_key, CAST(unixepoch('subsec') * 1000000 AS INTEGER), 'begun', c.agent_type, c.tenant
    FROM step_claim c WHERE c.run_id = NEW.run_id AND c.step_id = NEW.step_id AND c.compensating = NEW.compensating
        AND (NEW.kind = 'intent' OR NEW.model IS NOT NULL OR NEW.cost_micro_usd > 0 OR NEW.input_tokens IS NOT NULL)
        AND NOT EXISTS (SELECT 1 FROM spend WHERE run_id = NEW.run_id AND outcome_seq IS NULL AND step_id = NEW.step_id AND effect_key = NEW.effect_key AND attempt = NEW.attempt AND epoch = NEW.epoch AND NOT settled) LIMIT 1;
    UPDATE spend SET
        state = CASE WHEN NEW.kind = 'intent' THEN 'begun'
                     WHEN NEW.model IS NULL AND NEW.input_tokens IS NULL AND (NEW.cost_micro_usd = 0 OR NEW.code = 'RATE_LIMITED') THEN 'void' ELSE 'ended' END,
        model = substr(COALESCE(NULLIF(NEW.model, ''), model, NEW.tool), 1, 100),
        outcome_seq = CASE WHEN NEW.kind = 'outcome' THEN NEW.seq END,
        usd = CASE WHEN NEW.kind = 'outcome' THEN CASE WHEN NEW.cost_micro_usd > 10000000000 THEN 10000000000 WHEN NEW.cost_micro_usd < 0 THEN 0 ELSE NEW.cost_micro_usd END END,
        tokens = CASE WHEN NEW.kind = 'outcome' THEN CASE WHEN NEW.input_tokens + COALESCE(NEW.output_tokens, 0) > 10000000000 THEN 10000000000 WHEN NEW.input_tokens + COALESCE(NEW.output_tokens, 0) < 0 THEN 0 ELSE NEW.input_tokens + COALESCE(NEW.output_tokens, 0) END END
    WHERE run_id = NEW.run_id AND outcome_seq IS NULL AND step_id = NEW.step_id AND effect_key = NEW.effect_key AND attempt = NEW.attempt AND epoch = NEW.epoch AND NOT settled;
END;

CREATE TABLE "retry_budget" (
    "backend" TEXT NOT NULL,
    "slot" INTEGER NOT NULL,
    "worker" TEXT NOT NULL,
    "firsts" INTEGER NOT NULL,
    "retries" INTEGER NOT NULL,
    CONSTRAINT "pk_retry_budget" PRIMARY KEY ("backend", "slot", "worker")
);

CREATE VIEW coord_v1_effects AS
SELECT tenant, effect_key, run_id, step_id, compensating, tool, class, scope, status, calls, created_at, changed_at FROM effect;

CREATE VIEW coord_v1_journal AS
SELECT run_id, seq, at, kind, step_id, compensating, attempt, epoch, worker, definition, tool, class, effect_key, args_hash, status, code, detail,
       model, input_tokens, output_tokens, cost_micro_usd, duration_ms, trace_id FROM effect_journal;

CREATE VIEW effect_journal_hash AS SELECT run_id, seq, hash FROM effect_journal;
