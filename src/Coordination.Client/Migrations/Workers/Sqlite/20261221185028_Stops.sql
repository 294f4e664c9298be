ALTER TABLE "step_claim" ADD "held" INTEGER NOT NULL DEFAULT 0;

CREATE TABLE "fleet_stop" (
    "id" TEXT NOT NULL CONSTRAINT "pk_fleet_stop" PRIMARY KEY,
    "covers" TEXT NOT NULL,
    "set_by" TEXT NOT NULL,
    "note" TEXT NULL,
    "set_at" INTEGER NOT NULL,
    "ends_at" INTEGER NULL,
    "ended_at" INTEGER NULL,
    "ended_by" TEXT NULL
);

CREATE VIEW coord_v1_stops AS
SELECT id, trim(covers, char(10)) AS covers, set_by, note, set_at, ends_at, ended_at, ended_by FROM fleet_stop;
