--- Adds the statistics over time, and the position up to which the history is counted (decision 24).
CREATE TABLE monitor_figure (
    span TEXT NOT NULL, at INTEGER NOT NULL, agent_type TEXT NOT NULL, figures TEXT NOT NULL, PRIMARY KEY (span, at, agent_type)
);

CREATE TABLE monitor_figure_feed (name TEXT NOT NULL PRIMARY KEY, position TEXT NOT NULL, since INTEGER NOT NULL, changed_at INTEGER NOT NULL);
