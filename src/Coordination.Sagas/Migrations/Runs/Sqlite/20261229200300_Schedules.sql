--- Adds the schedules.
CREATE TABLE schedule (
    id TEXT NOT NULL PRIMARY KEY, tenant text NOT NULL, name text NOT NULL,
    cron text NOT NULL, zone text NOT NULL, overlap text NOT NULL, catch_up_ms INTEGER NOT NULL, deadline_ms INTEGER,
    priority text, fairness_key text, plan_name text NOT NULL, plan text NOT NULL,
    next_at INTEGER, handled_at INTEGER, paused INTEGER NOT NULL DEFAULT FALSE,
    skipped INTEGER NOT NULL DEFAULT 0, missed INTEGER NOT NULL DEFAULT 0, error text,
    last_run_id TEXT, last_run_at INTEGER, last_submitted_at INTEGER, deleted_at INTEGER);
CREATE UNIQUE INDEX ix_schedule_name ON schedule (tenant, name);
CREATE INDEX ix_schedule_next ON schedule (next_at) WHERE next_at IS NOT NULL;
