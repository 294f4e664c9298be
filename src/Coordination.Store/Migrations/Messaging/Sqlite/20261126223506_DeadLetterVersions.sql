DROP INDEX "ix_dead_letter_direction_endpoint_message_id";

ALTER TABLE "redelivery" ADD "failures" TEXT NULL;

ALTER TABLE "outbox" ADD "failures" TEXT NULL;

ALTER TABLE "dead_letter" ADD "failures" TEXT NULL;

ALTER TABLE "dead_letter" ADD "replaced_by" INTEGER NULL;

ALTER TABLE "dead_letter" ADD "replaces" INTEGER NULL;

ALTER TABLE "dead_letter" ADD "settled_at" INTEGER NULL;

ALTER TABLE "dead_letter" ADD "settled_because" TEXT NULL;

ALTER TABLE "dead_letter" ADD "settled_by" TEXT NULL;

ALTER TABLE "dead_letter" ADD "state" TEXT NOT NULL DEFAULT 'open';

CREATE UNIQUE INDEX "ix_dead_letter_direction_endpoint_message_id" ON "dead_letter" ("direction", "endpoint", "message_id") WHERE state = 'open';

CREATE INDEX "ix_dead_letter_message_id" ON "dead_letter" ("message_id");

CREATE INDEX "ix_dead_letter_open" ON "dead_letter" ("id") WHERE state = 'open';

CREATE INDEX "ix_dead_letter_settled_at" ON "dead_letter" ("settled_at") WHERE settled_at IS NOT NULL;
