--- Lets a reader follow the history in commit order. Each entry records the transaction that wrote it, and the entries
--- below the oldest open transaction are final. Older entries have 0. Entries are written in roughly that order, so a
--- BRIN index costs the writers almost nothing. The column is not an xid8, because that type has no BRIN operator
--- class.
ALTER TABLE coordination.run_history ADD COLUMN tx bigint NOT NULL DEFAULT 0;
ALTER TABLE coordination.run_history ALTER COLUMN tx SET DEFAULT (pg_current_xact_id()::text::bigint);
CREATE INDEX ix_run_history_tx ON coordination.run_history USING brin (tx) WITH (pages_per_range = 32, autosummarize = on);
CREATE INDEX ix_run_history_at ON coordination.run_history USING brin (at) WITH (pages_per_range = 32, autosummarize = on);
