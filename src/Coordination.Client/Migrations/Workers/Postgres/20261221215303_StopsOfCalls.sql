ALTER TABLE coordination.step_claim ADD held_places text;

ALTER TABLE coordination.fleet_stop ADD run_id uuid;

CREATE INDEX ix_step_claim_held ON coordination.step_claim (run_id) WHERE held_places IS NOT NULL;

CREATE OR REPLACE VIEW coordination.coord_v1_stops AS
SELECT id, trim(both chr(10) from covers) AS covers, set_by, note, set_at, ends_at, ended_at, ended_by, run_id FROM coordination.fleet_stop;
