--- The caller of a run, and the index by which a caller lists its runs.
ALTER TABLE coordination.run ADD COLUMN IF NOT EXISTS request text;
--- commit
CREATE INDEX IF NOT EXISTS ix_run_requester ON coordination.run (requester, accepted_at) WHERE parent_run_id IS NULL;
