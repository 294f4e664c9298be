--- Links each rerun to its source, and to the original run that all reruns of reruns descend from.
CREATE TABLE coordination.run_rerun (
    run_id uuid NOT NULL PRIMARY KEY, source_run_id uuid NOT NULL, original_run_id uuid NOT NULL, from_step text, requested_by text NOT NULL);
CREATE INDEX ix_run_rerun_source ON coordination.run_rerun (source_run_id);
CREATE INDEX ix_run_rerun_original ON coordination.run_rerun (original_run_id);
