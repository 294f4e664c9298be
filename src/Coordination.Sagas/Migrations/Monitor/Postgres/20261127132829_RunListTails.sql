--- Adds indexes of the run list for searches by the last digits of an id.
CREATE INDEX ix_monitor_run_backwards ON coordination.monitor_run ((reverse(replace(run_id::text, '-', ''))) COLLATE "C");
