ALTER TABLE coordination.step_claim ADD held boolean NOT NULL DEFAULT FALSE;

CREATE TABLE coordination.fleet_stop (
    id uuid NOT NULL,
    covers text NOT NULL,
    set_by text NOT NULL,
    note text,
    set_at timestamp with time zone NOT NULL,
    ends_at timestamp with time zone,
    ended_at timestamp with time zone,
    ended_by text,
    CONSTRAINT pk_fleet_stop PRIMARY KEY (id)
);

CREATE VIEW coordination.coord_v1_stops AS
SELECT id, trim(both chr(10) from covers) AS covers, set_by, note, set_at, ends_at, ended_at, ended_by FROM coordination.fleet_stop;
