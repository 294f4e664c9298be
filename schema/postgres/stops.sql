-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.fleet_stop (
    id uuid NOT NULL,
    covers text NOT NULL,
    set_by text NOT NULL,
    note text,
    set_at timestamp with time zone NOT NULL,
    ends_at timestamp with time zone,
    ended_at timestamp with time zone,
    ended_by text,
    run_id uuid,
    CONSTRAINT pk_fleet_stop PRIMARY KEY (id)
);

CREATE OR REPLACE VIEW coordination.coord_v1_stops AS
SELECT id, trim(both chr(10) from covers) AS covers, set_by, note, set_at, ends_at, ended_at, ended_by, run_id FROM coordination.fleet_stop;
