--- Limits on unfinished runs and on a caller's daily spending. A submission takes one slot for each limit that covers it.
CREATE TABLE admission_limit (
    id TEXT NOT NULL PRIMARY KEY, max_runs INTEGER, max_usd INTEGER, changed_at INTEGER NOT NULL, changed_by TEXT NOT NULL);
CREATE TABLE admission_slot (run_id TEXT NOT NULL, bucket TEXT NOT NULL, at INTEGER NOT NULL, PRIMARY KEY (run_id, bucket));
CREATE INDEX ix_admission_slot_bucket ON admission_slot (bucket);
CREATE TABLE admission_refusal (limit_id TEXT NOT NULL, at INTEGER NOT NULL, refusals INTEGER NOT NULL);
CREATE INDEX ix_admission_refusal_at ON admission_refusal (at);
CREATE INDEX ix_spend_day_requester ON spend_day (day, tenant, requester);
CREATE TRIGGER run_end_releases_slots AFTER UPDATE OF ended_at ON run WHEN NEW.ended_at IS NOT NULL
BEGIN DELETE FROM admission_slot WHERE run_id = NEW.run_id; END;
CREATE TRIGGER run_start_releases_slots AFTER INSERT ON run WHEN NEW.ended_at IS NOT NULL
BEGIN DELETE FROM admission_slot WHERE run_id = NEW.run_id; END;
CREATE TRIGGER run_rejection_releases_slots AFTER INSERT ON run_rejection
WHEN NOT EXISTS (SELECT 1 FROM run WHERE run_id = NEW.run_id)
BEGIN DELETE FROM admission_slot WHERE run_id = NEW.run_id; END;
CREATE TRIGGER run_join_releases_slots AFTER INSERT ON run_join
WHEN NOT EXISTS (SELECT 1 FROM run WHERE run_id = NEW.run_id)
BEGIN DELETE FROM admission_slot WHERE run_id = NEW.run_id; END;
