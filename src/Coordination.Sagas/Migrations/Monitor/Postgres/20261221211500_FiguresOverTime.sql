--- Adds the statistics over time, and the position up to which the history is counted (decision 24).
CREATE TABLE coordination.monitor_figure (
    span text NOT NULL, at timestamptz NOT NULL, agent_type text NOT NULL, figures text NOT NULL, PRIMARY KEY (span, at, agent_type)
) WITH (fillfactor = 70);

CREATE TABLE coordination.monitor_figure_feed (name text PRIMARY KEY, position text NOT NULL, since timestamptz NOT NULL, changed_at timestamptz NOT NULL);
