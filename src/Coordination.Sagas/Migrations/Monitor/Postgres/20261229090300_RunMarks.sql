--- Adds marks to the run list, and an index of each plan's completed runs.
SELECT set_config('lock_timeout', '5s', TRUE);

ALTER TABLE coordination.monitor_run ADD COLUMN marks text;
CREATE INDEX ix_monitor_run_completed ON coordination.monitor_run (tenant, name, accepted_at) WHERE status = 'completed';
