--- Adds the registry's daily usage counts, and the positions up to which they are counted.
CREATE TABLE monitor_usage (
    day INTEGER NOT NULL, id TEXT NOT NULL, kind TEXT NOT NULL, name TEXT NOT NULL, agent_type TEXT NOT NULL, effect_class TEXT NOT NULL,
    tenant TEXT NOT NULL, run_name TEXT NOT NULL, requester TEXT NOT NULL, started_by TEXT NOT NULL, uses INTEGER NOT NULL, last_at INTEGER NOT NULL,
    PRIMARY KEY (day, id));
CREATE INDEX ix_monitor_usage_name ON monitor_usage (kind, name, day);

CREATE TABLE monitor_usage_declared (kind TEXT NOT NULL, name TEXT NOT NULL, since INTEGER NOT NULL, PRIMARY KEY (kind, name));

CREATE TABLE monitor_usage_feed (
    id INTEGER NOT NULL PRIMARY KEY, version INTEGER NOT NULL, position TEXT NOT NULL, history_from INTEGER NOT NULL, ballots_from INTEGER NOT NULL,
    complete_since INTEGER NOT NULL, counted_until INTEGER, changed_at INTEGER NOT NULL);

CREATE TABLE monitor_usage_source (
    id TEXT NOT NULL PRIMARY KEY, journal_seq INTEGER NOT NULL, record_seq INTEGER NOT NULL, watched INTEGER NOT NULL, day INTEGER NOT NULL);
CREATE INDEX ix_monitor_usage_source_day ON monitor_usage_source (day);
CREATE INDEX ix_monitor_usage_source_watched ON monitor_usage_source (id) WHERE watched;
