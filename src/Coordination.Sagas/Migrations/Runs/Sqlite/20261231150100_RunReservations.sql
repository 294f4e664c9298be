--- Lets a submitter reserve a run's id for its plan.
CREATE TABLE run_reservation (run_id TEXT NOT NULL, refusals INTEGER NOT NULL, plan_hash TEXT NOT NULL, at INTEGER NOT NULL, PRIMARY KEY (run_id, refusals));
CREATE INDEX ix_run_reservation_at ON run_reservation (at);
CREATE TRIGGER run_reservation_of_one_plan BEFORE INSERT ON run_reservation
WHEN EXISTS (SELECT 1 FROM run_reservation WHERE run_id = NEW.run_id AND refusals = NEW.refusals AND plan_hash <> NEW.plan_hash)
BEGIN SELECT RAISE(ABORT, 'run_reservation: the id is reserved for another plan'); END;
