--- Adds marks to the run list, and an index of each plan's completed runs.
ALTER TABLE monitor_run ADD COLUMN marks TEXT;
CREATE INDEX ix_monitor_run_completed ON monitor_run (tenant, name, accepted_at) WHERE status = 'completed';
