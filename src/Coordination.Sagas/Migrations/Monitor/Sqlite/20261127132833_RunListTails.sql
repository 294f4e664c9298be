--- Adds indexes of the run list for searches by the last digits of an id.
CREATE INDEX ix_monitor_run_updated ON monitor_run (updated_at, run_id);
CREATE INDEX ix_monitor_run_cost ON monitor_run (cost_micro_usd, run_id);
