--- Adds the registry's daily usage counts, and the positions up to which they are counted.
CREATE TABLE coordination.monitor_usage (
    day timestamptz NOT NULL, id uuid NOT NULL, kind text NOT NULL, name text NOT NULL, agent_type text NOT NULL, effect_class text NOT NULL,
    tenant text NOT NULL, run_name text NOT NULL, requester text NOT NULL, started_by text NOT NULL, uses bigint NOT NULL, last_at timestamptz NOT NULL,
    PRIMARY KEY (day, id)) WITH (fillfactor = 70);
CREATE INDEX ix_monitor_usage_name ON coordination.monitor_usage (kind, name, day);

CREATE TABLE coordination.monitor_usage_declared (kind text NOT NULL, name text NOT NULL, since timestamptz NOT NULL, PRIMARY KEY (kind, name));

CREATE TABLE coordination.monitor_usage_feed (
    id integer NOT NULL PRIMARY KEY, version bigint NOT NULL, position text NOT NULL, history_from timestamptz NOT NULL, ballots_from timestamptz NOT NULL,
    complete_since timestamptz NOT NULL, counted_until timestamptz, changed_at timestamptz NOT NULL);

CREATE TABLE coordination.monitor_usage_source (
    id uuid NOT NULL PRIMARY KEY, journal_seq bigint NOT NULL, record_seq bigint NOT NULL, watched boolean NOT NULL, day timestamptz NOT NULL);
CREATE INDEX ix_monitor_usage_source_day ON coordination.monitor_usage_source (day);
CREATE INDEX ix_monitor_usage_source_watched ON coordination.monitor_usage_source (id) WHERE watched;
