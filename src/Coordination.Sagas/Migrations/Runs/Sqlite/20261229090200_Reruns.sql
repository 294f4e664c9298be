--- Links each rerun to its source, and to the original run that all reruns of reruns descend from.
CREATE TABLE run_rerun (
    run_id TEXT NOT NULL PRIMARY KEY, source_run_id TEXT NOT NULL, original_run_id TEXT NOT NULL, from_step TEXT, requested_by TEXT NOT NULL);
CREATE INDEX ix_run_rerun_source ON run_rerun (source_run_id);
CREATE INDEX ix_run_rerun_original ON run_rerun (original_run_id);
