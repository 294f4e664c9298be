--- The history is append-only, so its pages are frozen while they are still in memory. In a large table of runs only
--- the newest rows change, so vacuum must not wait until a fifth of them have.
CREATE INDEX ix_run_rejection_at ON coordination.run_rejection (at);

CREATE INDEX ix_run_join_joined_run_id ON coordination.run_join (joined_run_id);

ALTER TABLE coordination.run_history SET (autovacuum_freeze_min_age = 0, autovacuum_vacuum_insert_scale_factor = 0.05);
ALTER TABLE coordination.run SET (autovacuum_vacuum_scale_factor = 0.02, autovacuum_analyze_scale_factor = 0.05);
