--- Adds a run's settled cost to the run list. The defaults let a monitor of an earlier release keep writing the list.
SELECT set_config('lock_timeout', '5s', TRUE);

ALTER TABLE coordination.monitor_run ADD COLUMN costs text;
ALTER TABLE coordination.monitor_run ADD COLUMN total_calls bigint NOT NULL DEFAULT 0;
ALTER TABLE coordination.monitor_run ADD COLUMN total_micro_usd bigint NOT NULL DEFAULT 0;
CREATE INDEX ix_monitor_run_total ON coordination.monitor_run (total_micro_usd, run_id);
