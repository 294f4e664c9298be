--- The tables of the live feed. PostgreSQL's migration of the same name describes them.
CREATE TABLE feed_event (
    root_id TEXT NOT NULL, seq INTEGER NOT NULL, run_id TEXT NOT NULL, step_id TEXT NOT NULL, type TEXT NOT NULL, at INTEGER NOT NULL,
    attempt INTEGER, status TEXT, reason TEXT, name TEXT, percent INTEGER, ballot_id TEXT, text TEXT, PRIMARY KEY (root_id, seq));
CREATE INDEX ix_feed_event_step ON feed_event (run_id, step_id, type, seq);
CREATE INDEX ix_feed_event_ballot ON feed_event (run_id) WHERE type = 'ballot-opened';
CREATE INDEX ix_feed_event_progress ON feed_event (at) WHERE type = 'progress';
CREATE TABLE feed_run (
    run_id TEXT NOT NULL PRIMARY KEY, root_id TEXT NOT NULL, version INTEGER NOT NULL, status TEXT NOT NULL, voting INTEGER NOT NULL,
    copied INTEGER NOT NULL, upto INTEGER NOT NULL, due INTEGER NOT NULL);
CREATE INDEX ix_feed_run_root ON feed_run (root_id);
CREATE TABLE feed_step (
    run_id TEXT NOT NULL, step_id TEXT NOT NULL, attempt INTEGER NOT NULL, epoch INTEGER NOT NULL, number INTEGER NOT NULL, closed INTEGER NOT NULL,
    written_at INTEGER NOT NULL, expired INTEGER NOT NULL, PRIMARY KEY (run_id, step_id));
CREATE INDEX ix_feed_step_live ON feed_step (run_id) WHERE NOT expired;
