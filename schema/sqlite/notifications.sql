-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE "monitor_matter" (
    "id" TEXT NOT NULL CONSTRAINT "pk_monitor_matter" PRIMARY KEY,
    "topic" TEXT NOT NULL,
    "kind" TEXT NOT NULL,
    "title" TEXT NOT NULL,
    "href" TEXT NOT NULL,
    "seen_at" INTEGER NOT NULL,
    "last_seen_at" INTEGER NOT NULL,
    "ended_at" INTEGER NULL,
    attributed INTEGER NOT NULL DEFAULT 0
);
CREATE UNIQUE INDEX "ix_monitor_matter_open" ON "monitor_matter" ("topic") WHERE ended_at IS NULL;
CREATE INDEX ix_monitor_matter_unattributed ON monitor_matter (id) WHERE NOT attributed;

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
    "error" TEXT NULL,
    attributed INTEGER NOT NULL DEFAULT 0
);
CREATE INDEX "ix_monitor_notice_created_at" ON "monitor_notice" ("created_at");
CREATE UNIQUE INDEX "ix_monitor_notice_matter_id_receiver_number" ON "monitor_notice" ("matter_id", "receiver", "number");
CREATE INDEX ix_monitor_notice_unattributed ON monitor_notice (id) WHERE NOT attributed;
CREATE INDEX "ix_monitor_notice_waiting" ON "monitor_notice" ("due_at") WHERE status = 'waiting';

CREATE TABLE monitor_quote (
    matter_id TEXT NOT NULL,
    source_id TEXT NOT NULL,
    PRIMARY KEY (matter_id, source_id)
);
CREATE INDEX ix_monitor_quote_source ON monitor_quote (source_id);

CREATE TABLE "monitor_turn" (
    "name" TEXT NOT NULL CONSTRAINT "pk_monitor_turn" PRIMARY KEY,
    "owner" TEXT NOT NULL,
    "until_at" INTEGER NOT NULL
);

CREATE TABLE monitor_webhook (
    id TEXT NOT NULL PRIMARY KEY,
    receiver TEXT NOT NULL,
    body TEXT NOT NULL,
    status TEXT NOT NULL,
    tries INTEGER NOT NULL,
    created_at INTEGER NOT NULL,
    due_at INTEGER NOT NULL,
    settled_at INTEGER,
    error TEXT
);
CREATE INDEX ix_monitor_webhook_created_at ON monitor_webhook (created_at);
CREATE INDEX ix_monitor_webhook_due ON monitor_webhook (status, receiver, due_at);

CREATE TABLE monitor_webhook_feed (
    receiver TEXT NOT NULL PRIMARY KEY,
    position TEXT NOT NULL,
    moved_at INTEGER NOT NULL
);
