--- The caller of a run, and the index by which a caller lists its runs.
ALTER TABLE run ADD COLUMN request TEXT;
CREATE INDEX ix_run_requester ON run (requester, accepted_at) WHERE parent_run_id IS NULL;
