--- Limits on the runs of a key, a tenant or a workflow that run at once. A run has one row for each queue that it waits in or has a place of.
ALTER TABLE admission_limit ADD COLUMN at_once INTEGER;

CREATE TABLE admission_queue (
    run_id TEXT NOT NULL, bucket TEXT NOT NULL, name TEXT NOT NULL, tenant TEXT NOT NULL, ticket INTEGER NOT NULL, started INTEGER NOT NULL,
    PRIMARY KEY (run_id, bucket));
CREATE INDEX ix_admission_queue_waiters ON admission_queue (bucket, ticket) WHERE NOT started;
CREATE INDEX ix_admission_queue_holders ON admission_queue (bucket) WHERE started;

--- A host of an earlier release that ends a run frees its places too. Every run with a place has a lock version, so no other run pays for this.
CREATE TRIGGER run_leaves_queues AFTER UPDATE OF ended_at ON run WHEN NEW.ended_at IS NOT NULL AND NEW.lock_version IS NOT NULL
BEGIN DELETE FROM admission_queue WHERE run_id = NEW.run_id; END;
