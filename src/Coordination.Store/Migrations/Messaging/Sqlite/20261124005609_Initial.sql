CREATE TABLE "dead_letter" (
    "id" INTEGER NOT NULL CONSTRAINT "pk_dead_letter" PRIMARY KEY AUTOINCREMENT,
    "direction" TEXT NOT NULL,
    "endpoint" TEXT NOT NULL,
    "reason" TEXT NOT NULL,
    "detail" TEXT NOT NULL,
    "parked_at" INTEGER NOT NULL,
    "attempts" INTEGER NOT NULL,
    "message_id" TEXT NOT NULL,
    "group_id" TEXT NULL,
    "message_type" TEXT NOT NULL,
    "destination" TEXT NOT NULL,
    "content_type" TEXT NOT NULL,
    "body" BLOB NOT NULL,
    "meta" TEXT NULL,
    "mandatory" INTEGER NOT NULL,
    "expires_at" INTEGER NULL
);

CREATE TABLE "inbox" (
    "consumer_id" TEXT NOT NULL,
    "message_id" TEXT NOT NULL,
    "received_at" INTEGER NOT NULL,
    CONSTRAINT "pk_inbox" PRIMARY KEY ("consumer_id", "message_id")
);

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
    "last_error" TEXT NULL
);

CREATE TABLE "redelivery" (
    "consumer_id" TEXT NOT NULL,
    "message_id" TEXT NOT NULL,
    "count" INTEGER NOT NULL,
    "at" INTEGER NOT NULL,
    CONSTRAINT "pk_redelivery" PRIMARY KEY ("consumer_id", "message_id")
);

CREATE UNIQUE INDEX "ix_dead_letter_direction_endpoint_message_id" ON "dead_letter" ("direction", "endpoint", "message_id");

CREATE INDEX "ix_dead_letter_group_id" ON "dead_letter" ("group_id") WHERE group_id IS NOT NULL;

CREATE INDEX "ix_inbox_received_at" ON "inbox" ("received_at");

CREATE INDEX "ix_outbox_due_at_id" ON "outbox" ("due_at", "id");

CREATE INDEX "ix_outbox_group_id_id" ON "outbox" ("group_id", "id") WHERE ordered;

--- Embedded mode settles rows by the message and its receiver.
CREATE INDEX "ix_outbox_message_id_endpoint" ON "outbox" ("message_id", "endpoint");

CREATE UNIQUE INDEX "ix_outbox_token" ON "outbox" ("token") WHERE token IS NOT NULL;

CREATE INDEX "ix_redelivery_at" ON "redelivery" ("at");
