-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE monitor_count (
    status TEXT NOT NULL PRIMARY KEY,
    runs INTEGER NOT NULL
);

CREATE TABLE monitor_figure (
    span TEXT NOT NULL,
    at INTEGER NOT NULL,
    agent_type TEXT NOT NULL,
    figures TEXT NOT NULL,
    PRIMARY KEY (span, at, agent_type)
);

CREATE TABLE monitor_figure_feed (
    name TEXT NOT NULL PRIMARY KEY,
    position TEXT NOT NULL,
    since INTEGER NOT NULL,
    changed_at INTEGER NOT NULL
);

CREATE TABLE monitor_projection (
    name TEXT NOT NULL PRIMARY KEY,
    position INTEGER NOT NULL,
    version INTEGER NOT NULL,
    filled INTEGER NOT NULL,
    fill_at INTEGER,
    fill_id TEXT,
    changed_at INTEGER NOT NULL
);

CREATE TABLE monitor_run (
    run_id TEXT NOT NULL PRIMARY KEY,
    tenant TEXT NOT NULL,
    name TEXT NOT NULL,
    status TEXT NOT NULL,
    reason TEXT,
    requester TEXT NOT NULL,
    business_scope TEXT,
    accepted_at INTEGER NOT NULL,
    updated_at INTEGER NOT NULL,
    deadline_at INTEGER,
    ended_at INTEGER,
    duration_ms INTEGER,
    failed_step TEXT,
    failed_detail TEXT,
    steps_done INTEGER NOT NULL,
    steps INTEGER NOT NULL,
    retries INTEGER NOT NULL,
    current_step TEXT,
    wait_kind TEXT,
    waits_for TEXT,
    wait_ends_at INTEGER,
    in_doubt INTEGER NOT NULL,
    questions INTEGER NOT NULL,
    agents TEXT NOT NULL,
    tokens INTEGER NOT NULL,
    cost_micro_usd INTEGER NOT NULL,
    stuck TEXT,
    version INTEGER NOT NULL,
    tags TEXT NOT NULL,
    search TEXT NOT NULL,
    costs TEXT,
    total_calls INTEGER NOT NULL DEFAULT 0,
    total_micro_usd INTEGER NOT NULL DEFAULT 0,
    marks TEXT
);
CREATE INDEX ix_monitor_run_accepted ON monitor_run (accepted_at, run_id);
CREATE INDEX ix_monitor_run_completed ON monitor_run (tenant, name, accepted_at) WHERE status = 'completed';
CREATE INDEX ix_monitor_run_cost ON monitor_run (cost_micro_usd, run_id);
CREATE INDEX ix_monitor_run_quiet ON monitor_run (updated_at) WHERE ended_at IS NULL;
CREATE INDEX ix_monitor_run_status ON monitor_run (status, accepted_at, run_id);
CREATE INDEX ix_monitor_run_total ON monitor_run (total_micro_usd, run_id);
CREATE INDEX ix_monitor_run_updated ON monitor_run (updated_at, run_id);
CREATE INDEX ix_monitor_run_version ON monitor_run (version);

CREATE TABLE monitor_secret (
    name TEXT NOT NULL PRIMARY KEY,
    value TEXT NOT NULL
);

CREATE VIEW monitor_run_source AS
SELECT run_id, version AS row_version, tenant, name, lower(status) AS status, reason, requester, business_scope, accepted_at, deadline_at, ended_at,
       failed_step, steps, trace_parent
FROM whole_run;
