--- Adds a run's settled cost to the run list. The defaults let a monitor of an earlier release keep writing the list.
ALTER TABLE monitor_run ADD COLUMN costs TEXT;
ALTER TABLE monitor_run ADD COLUMN total_calls INTEGER NOT NULL DEFAULT 0;
ALTER TABLE monitor_run ADD COLUMN total_micro_usd INTEGER NOT NULL DEFAULT 0;
CREATE INDEX ix_monitor_run_total ON monitor_run (total_micro_usd, run_id);
