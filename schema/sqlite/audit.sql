-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE "monitor_answer" (
    "subject" TEXT NOT NULL CONSTRAINT "pk_monitor_answer" PRIMARY KEY,
    "actor" TEXT NOT NULL,
    "at" INTEGER NOT NULL
);
CREATE INDEX ix_monitor_answer_at ON monitor_answer (at);

CREATE TABLE "monitor_audit" (
    "id" INTEGER NOT NULL CONSTRAINT "pk_monitor_audit" PRIMARY KEY AUTOINCREMENT,
    "at" INTEGER NOT NULL,
    "actor" TEXT NOT NULL,
    "via" TEXT NOT NULL,
    "kind" TEXT NOT NULL,
    "target" TEXT NOT NULL,
    "run_id" TEXT NULL,
    "reason" TEXT NULL,
    "outcome" TEXT NOT NULL,
    "detail" TEXT NULL,
    "before" TEXT NULL,
    "after" TEXT NULL,
    "operation_id" TEXT NULL,
    "from_address" TEXT NULL
);
CREATE INDEX "ix_monitor_audit_actor_id" ON "monitor_audit" ("actor", "id");
CREATE INDEX "ix_monitor_audit_run_id" ON "monitor_audit" ("run_id") WHERE run_id IS NOT NULL;
CREATE TRIGGER monitor_audit_no_delete BEFORE DELETE ON monitor_audit
BEGIN SELECT RAISE(ABORT, 'monitor_audit is append-only: DELETE is refused'); END;
CREATE TRIGGER monitor_audit_no_update BEFORE UPDATE ON monitor_audit
BEGIN SELECT RAISE(ABORT, 'monitor_audit is append-only: UPDATE is refused'); END;

CREATE TABLE "monitor_operation" (
    "id" TEXT NOT NULL CONSTRAINT "pk_monitor_operation" PRIMARY KEY,
    "kind" TEXT NOT NULL,
    "status" TEXT NOT NULL,
    "actor" TEXT NOT NULL,
    "via" TEXT NOT NULL,
    "reason" TEXT NULL,
    "request" TEXT NOT NULL,
    "request_hash" TEXT NOT NULL,
    "total" INTEGER NOT NULL,
    "done" INTEGER NOT NULL,
    "failed" INTEGER NOT NULL,
    "skipped" INTEGER NOT NULL,
    "created_at" INTEGER NOT NULL,
    "ended_at" INTEGER NULL,
    "owner" TEXT NULL,
    "lease_until" INTEGER NULL
);
CREATE INDEX "ix_monitor_operation_created_at_id" ON "monitor_operation" ("created_at", "id");
CREATE INDEX "ix_monitor_operation_open" ON "monitor_operation" ("created_at") WHERE ended_at IS NULL;

CREATE TABLE "monitor_operation_item" (
    "operation_id" TEXT NOT NULL,
    "position" INTEGER NOT NULL,
    "target" TEXT NOT NULL,
    "status" TEXT NOT NULL,
    "detail" TEXT NULL,
    "at" INTEGER NULL,
    CONSTRAINT "pk_monitor_operation_item" PRIMARY KEY ("operation_id", "position")
);
CREATE INDEX ix_monitor_operation_item_run ON monitor_operation_item (substr(target, 9, 36));
CREATE INDEX "ix_monitor_operation_item_waiting" ON "monitor_operation_item" ("operation_id", "position") WHERE status = 'waiting';

CREATE VIEW coord_v1_audit AS
SELECT id, at, actor, via, kind, target, run_id, reason, outcome, detail, before, after, operation_id, from_address FROM monitor_audit;

CREATE VIEW coord_v1_operation_items AS
SELECT operation_id, position, target, status, detail, at FROM monitor_operation_item;

CREATE VIEW coord_v1_operations AS
SELECT id, kind, status, actor, via, reason, request, total, done, failed, skipped, created_at, ended_at FROM monitor_operation;
