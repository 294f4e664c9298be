CREATE TABLE "monitor_matter" (
    "id" TEXT NOT NULL CONSTRAINT "pk_monitor_matter" PRIMARY KEY,
    "topic" TEXT NOT NULL,
    "kind" TEXT NOT NULL,
    "title" TEXT NOT NULL,
    "href" TEXT NOT NULL,
    "seen_at" INTEGER NOT NULL,
    "last_seen_at" INTEGER NOT NULL,
    "ended_at" INTEGER NULL
);

CREATE TABLE "monitor_notice" (
    "id" TEXT NOT NULL CONSTRAINT "pk_monitor_notice" PRIMARY KEY,
    "matter_id" TEXT NOT NULL,
    "receiver" TEXT NOT NULL,
    "number" INTEGER NOT NULL,
    "body" TEXT NOT NULL,
    "status" TEXT NOT NULL,
    "tries" INTEGER NOT NULL,
    "created_at" INTEGER NOT NULL,
    "due_at" INTEGER NOT NULL,
    "settled_at" INTEGER NULL,
    "error" TEXT NULL
);

CREATE TABLE "monitor_turn" (
    "name" TEXT NOT NULL CONSTRAINT "pk_monitor_turn" PRIMARY KEY,
    "owner" TEXT NOT NULL,
    "until_at" INTEGER NOT NULL
);

CREATE UNIQUE INDEX "ix_monitor_matter_open" ON "monitor_matter" ("topic") WHERE ended_at IS NULL;

CREATE INDEX "ix_monitor_notice_created_at" ON "monitor_notice" ("created_at");

CREATE UNIQUE INDEX "ix_monitor_notice_matter_id_receiver_number" ON "monitor_notice" ("matter_id", "receiver", "number");

CREATE INDEX "ix_monitor_notice_waiting" ON "monitor_notice" ("due_at") WHERE status = 'waiting';

CREATE VIEW monitor_journal_body AS SELECT run_id, seq, at, step_id, args, result FROM effect_journal;
