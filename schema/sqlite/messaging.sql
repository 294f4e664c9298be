-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE "inbox" (
    "consumer_id" TEXT NOT NULL,
    "message_id" TEXT NOT NULL,
    "received_at" INTEGER NOT NULL,
    CONSTRAINT "pk_inbox" PRIMARY KEY ("consumer_id", "message_id")
);
CREATE INDEX "ix_inbox_received_at" ON "inbox" ("received_at");

CREATE TABLE "outbox" (
    "id" INTEGER NOT NULL CONSTRAINT "pk_outbox" PRIMARY KEY AUTOINCREMENT,
    "message_id" TEXT NOT NULL,
    "due_at" INTEGER NOT NULL,
    "created_at" INTEGER NOT NULL,
    "handed_over_at" INTEGER NULL,
    "group_id" TEXT NULL,
    "ordered" INTEGER NOT NULL,
    "token" TEXT NULL,
    "message_type" TEXT NOT NULL,
    "destination" TEXT NOT NULL,
    "endpoint" TEXT NOT NULL,
    "content_type" TEXT NOT NULL,
    "body" BLOB NOT NULL,
    "meta" TEXT NULL,
    "mandatory" INTEGER NOT NULL,
    "expires_at" INTEGER NULL,
    "attempts" INTEGER NOT NULL,
    "last_error" TEXT NULL,
    "failures" TEXT NULL,
    "written_by" TEXT NULL
);
CREATE INDEX "ix_outbox_due_at_id" ON "outbox" ("due_at", "id");
CREATE INDEX "ix_outbox_group_id_id" ON "outbox" ("group_id", "id") WHERE ordered;
CREATE INDEX "ix_outbox_message_id_endpoint" ON "outbox" ("message_id", "endpoint");
CREATE UNIQUE INDEX "ix_outbox_token" ON "outbox" ("token") WHERE token IS NOT NULL;

CREATE TABLE "redelivery" (
    "consumer_id" TEXT NOT NULL,
    "message_id" TEXT NOT NULL,
    "count" INTEGER NOT NULL,
    "at" INTEGER NOT NULL,
    "failures" TEXT NULL,
    CONSTRAINT "pk_redelivery" PRIMARY KEY ("consumer_id", "message_id")
);
CREATE INDEX "ix_redelivery_at" ON "redelivery" ("at");

CREATE VIEW coord_v1_outbox AS
SELECT id, message_id, message_type, destination, endpoint, group_id, ordered, due_at, created_at, handed_over_at, token, expires_at, attempts, last_error
FROM outbox;

CREATE VIEW coord_v1_timers AS
SELECT token, id, due_at, message_type, destination, endpoint, group_id, attempts, last_error,
       CASE WHEN message_type IN ('run.timer-due.v1', 'ballot.timer-due.v1') THEN CAST(body AS TEXT) ->> 'kind' END AS kind,
       CASE WHEN message_type IN ('run.timer-due.v1', 'ballot.timer-due.v1') THEN CAST(body AS TEXT) ->> 'stepId' END AS step_id,
       CAST(CASE WHEN message_type IN ('run.timer-due.v1', 'ballot.timer-due.v1') THEN CAST(body AS TEXT) ->> 'attempt' END AS TEXT) AS attempt
FROM outbox WHERE token IS NOT NULL AND handed_over_at IS NULL;
