ALTER TABLE "dead_letter" ADD "alike" AS (direction || char(31) || endpoint || char(31) || reason || char(31) || message_type || char(31) || coalesce(json_extract(failures, '$[#-1].error'), ''));

ALTER TABLE "dead_letter" ADD "error" AS (json_extract(failures, '$[#-1].error'));

CREATE INDEX "ix_dead_letter_alike" ON "dead_letter" ("alike", "id", "parked_at", "replaces") WHERE state = 'open';
