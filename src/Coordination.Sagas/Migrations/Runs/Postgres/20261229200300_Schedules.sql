--- Adds the schedules.
CREATE TABLE coordination.schedule (
    id uuid NOT NULL PRIMARY KEY, tenant text COLLATE "C" NOT NULL, name text COLLATE "C" NOT NULL,
    cron text NOT NULL, zone text NOT NULL, overlap text NOT NULL, catch_up_ms bigint NOT NULL, deadline_ms bigint,
    priority text, fairness_key text, plan_name text NOT NULL, plan text NOT NULL,
    next_at timestamptz, handled_at timestamptz, paused boolean NOT NULL DEFAULT FALSE,
    skipped bigint NOT NULL DEFAULT 0, missed bigint NOT NULL DEFAULT 0, error text,
    last_run_id uuid, last_run_at timestamptz, last_submitted_at timestamptz, deleted_at timestamptz);
CREATE UNIQUE INDEX ix_schedule_name ON coordination.schedule (tenant, name);
CREATE INDEX ix_schedule_next ON coordination.schedule (next_at) WHERE next_at IS NOT NULL;
