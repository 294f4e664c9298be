-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE "fleet_stop" (
    "id" TEXT NOT NULL CONSTRAINT "pk_fleet_stop" PRIMARY KEY,
    "covers" TEXT NOT NULL,
    "set_by" TEXT NOT NULL,
    "note" TEXT NULL,
    "set_at" INTEGER NOT NULL,
    "ends_at" INTEGER NULL,
    "ended_at" INTEGER NULL,
    "ended_by" TEXT NULL,
    "run_id" TEXT NULL
);

CREATE VIEW coord_v1_stops AS
SELECT id, trim(covers, char(10)) AS covers, set_by, note, set_at, ends_at, ended_at, ended_by, run_id FROM fleet_stop;
