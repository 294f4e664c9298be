--- Messages to runs, and the root of a child run.
ALTER TABLE run ADD COLUMN tree_root_id TEXT;

CREATE TABLE run_message (
    seq INTEGER PRIMARY KEY, run_id TEXT NOT NULL, id TEXT NOT NULL, name TEXT NOT NULL, bytes INTEGER NOT NULL, sent_at INTEGER NOT NULL, sent_by TEXT,
    tenant TEXT, early INTEGER NOT NULL, read_at INTEGER, read_by TEXT, problem TEXT, payload TEXT NOT NULL);
CREATE UNIQUE INDEX ix_run_message_id ON run_message (run_id, id);
CREATE INDEX ix_run_message_unread ON run_message (run_id, name, seq) WHERE read_at IS NULL;
CREATE INDEX ix_run_message_early ON run_message (sent_at) WHERE early;
