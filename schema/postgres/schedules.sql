-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.schedule (
    id uuid NOT NULL,
    tenant text COLLATE "C" NOT NULL,
    name text COLLATE "C" NOT NULL,
    cron text NOT NULL,
    zone text NOT NULL,
    overlap text NOT NULL,
    catch_up_ms bigint NOT NULL,
    deadline_ms bigint,
    priority text,
    fairness_key text,
    plan_name text NOT NULL,
    plan text NOT NULL,
    next_at timestamp with time zone,
    handled_at timestamp with time zone,
    paused boolean NOT NULL DEFAULT false,
    skipped bigint NOT NULL DEFAULT 0,
    missed bigint NOT NULL DEFAULT 0,
    error text,
    last_run_id uuid,
    last_run_at timestamp with time zone,
    last_submitted_at timestamp with time zone,
    deleted_at timestamp with time zone,
    CONSTRAINT schedule_pkey PRIMARY KEY (id)
);
CREATE UNIQUE INDEX ix_schedule_name ON coordination.schedule USING btree (tenant, name);
CREATE INDEX ix_schedule_next ON coordination.schedule USING btree (next_at) WHERE next_at IS NOT NULL;
