--- Lets an erasure find the shared records that a run has written.
CREATE INDEX ix_shared_record_run_id ON coordination.shared_record (run_id) WHERE run_id IS NOT NULL;
