ALTER TABLE "step_claim" ADD "held_places" TEXT NULL;

ALTER TABLE "fleet_stop" ADD "run_id" TEXT NULL;

CREATE INDEX "ix_step_claim_held" ON "step_claim" ("run_id") WHERE held_places IS NOT NULL;

DROP VIEW coord_v1_stops;
CREATE VIEW coord_v1_stops AS
SELECT id, trim(covers, char(10)) AS covers, set_by, note, set_at, ends_at, ended_at, ended_by, run_id FROM fleet_stop;
