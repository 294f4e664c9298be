-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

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
    "expires_at" INTEGER NULL,
    "failures" TEXT NULL,
    "replaced_by" INTEGER NULL,
    "replaces" INTEGER NULL,
    "settled_at" INTEGER NULL,
    "settled_because" TEXT NULL,
    "settled_by" TEXT NULL,
    "state" TEXT NOT NULL DEFAULT 'open',
    "alike" AS (direction || char(31) || endpoint || char(31) || reason || char(31) || message_type || char(31) || coalesce(json_extract(failures, '$[#-1].error'), '')),
    "error" AS (json_extract(failures, '$[#-1].error'))
);
CREATE INDEX "ix_dead_letter_alike" ON "dead_letter" ("alike", "id", "parked_at", "replaces") WHERE state = 'open';
CREATE UNIQUE INDEX "ix_dead_letter_direction_endpoint_message_id" ON "dead_letter" ("direction", "endpoint", "message_id") WHERE state = 'open';
CREATE INDEX "ix_dead_letter_group_id" ON "dead_letter" ("group_id") WHERE group_id IS NOT NULL;
CREATE INDEX "ix_dead_letter_message_id" ON "dead_letter" ("message_id");
CREATE INDEX "ix_dead_letter_open" ON "dead_letter" ("id") WHERE state = 'open';
CREATE INDEX "ix_dead_letter_settled_at" ON "dead_letter" ("settled_at") WHERE settled_at IS NOT NULL;
CREATE TRIGGER dead_letter_stays_erased BEFORE INSERT ON dead_letter
WHEN NEW.state = 'open' AND EXISTS (SELECT 1 FROM erasure WHERE id = NEW.group_id)
BEGIN
    INSERT INTO dead_letter (direction, endpoint, reason, parked_at, attempts, message_id, group_id, message_type, destination, content_type,
        mandatory, body, detail, state, settled_at, settled_by, settled_because)
    VALUES (NEW.direction, NEW.endpoint, NEW.reason, NEW.parked_at, NEW.attempts, NEW.message_id, NEW.group_id, NEW.message_type,
        NEW.destination, NEW.content_type, NEW.mandatory, CAST('{}' AS BLOB), 'erased', 'discarded', NEW.parked_at, 'erasure',
        'Its run or ballot was erased.');
    SELECT RAISE(IGNORE);
END;

CREATE VIEW coord_v1_dead_letter_bodies AS
SELECT id, content_type, body, meta FROM dead_letter;

CREATE VIEW coord_v1_dead_letters AS
SELECT id, direction, endpoint, reason, detail, error, alike, parked_at, attempts, state, message_id, message_type, group_id AS run_id, destination, content_type,
       octet_length(body) AS bytes, expires_at, failures, replaces, replaced_by, settled_at, settled_by, settled_because
FROM dead_letter;

CREATE VIEW own_submission_letter AS
SELECT d.id, d.reason, d.detail, d.group_id FROM dead_letter d WHERE d.state = 'open' AND d.message_type LIKE 'run.submit.%';
