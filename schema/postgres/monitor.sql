-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.monitor_count (
    status text NOT NULL,
    runs bigint NOT NULL,
    CONSTRAINT monitor_count_pkey PRIMARY KEY (status)
);

CREATE TABLE coordination.monitor_figure (
    span text NOT NULL,
    at timestamp with time zone NOT NULL,
    agent_type text NOT NULL,
    figures text NOT NULL,
    CONSTRAINT monitor_figure_pkey PRIMARY KEY (span, at, agent_type)
) WITH (fillfactor=70);

CREATE TABLE coordination.monitor_figure_feed (
    name text NOT NULL,
    "position" text NOT NULL,
    since timestamp with time zone NOT NULL,
    changed_at timestamp with time zone NOT NULL,
    CONSTRAINT monitor_figure_feed_pkey PRIMARY KEY (name)
);

CREATE TABLE coordination.monitor_projection (
    name text NOT NULL,
    "position" bigint NOT NULL,
    version bigint NOT NULL,
    filled boolean NOT NULL,
    fill_at timestamp with time zone,
    fill_id uuid,
    changed_at timestamp with time zone NOT NULL,
    CONSTRAINT monitor_projection_pkey PRIMARY KEY (name)
);

CREATE TABLE coordination.monitor_run (
    run_id uuid NOT NULL,
    tenant text NOT NULL,
    name text NOT NULL,
    status text NOT NULL,
    reason text,
    requester text NOT NULL,
    business_scope text,
    accepted_at timestamp with time zone NOT NULL,
    updated_at timestamp with time zone NOT NULL,
    deadline_at timestamp with time zone,
    ended_at timestamp with time zone,
    duration_ms bigint,
    failed_step text,
    failed_detail text,
    steps_done integer NOT NULL,
    steps integer NOT NULL,
    retries integer NOT NULL,
    current_step text,
    wait_kind text,
    waits_for text,
    wait_ends_at timestamp with time zone,
    in_doubt boolean NOT NULL,
    questions integer NOT NULL,
    agents text NOT NULL,
    tokens bigint NOT NULL,
    cost_micro_usd bigint NOT NULL,
    stuck text,
    version bigint NOT NULL,
    tags text[] NOT NULL,
    search tsvector NOT NULL,
    costs text,
    total_calls bigint NOT NULL DEFAULT 0,
    total_micro_usd bigint NOT NULL DEFAULT 0,
    marks text,
    CONSTRAINT monitor_run_pkey PRIMARY KEY (run_id)
) WITH (fillfactor=85);
ALTER TABLE coordination.monitor_run ALTER COLUMN tags SET STATISTICS 1000;
ALTER TABLE coordination.monitor_run ALTER COLUMN search SET STATISTICS 500;
CREATE INDEX ix_monitor_run_accepted ON coordination.monitor_run USING btree (accepted_at, run_id);
CREATE INDEX ix_monitor_run_backwards ON coordination.monitor_run USING btree (reverse(replace(run_id::text, '-'::text, ''::text)) COLLATE "C");
CREATE INDEX ix_monitor_run_completed ON coordination.monitor_run USING btree (tenant, name, accepted_at) WHERE status = 'completed'::text;
CREATE INDEX ix_monitor_run_cost ON coordination.monitor_run USING btree (cost_micro_usd, run_id);
CREATE INDEX ix_monitor_run_duration ON coordination.monitor_run USING btree (duration_ms, run_id) WHERE ended_at IS NOT NULL;
CREATE INDEX ix_monitor_run_ended ON coordination.monitor_run USING btree (ended_at) WHERE ended_at IS NOT NULL;
CREATE INDEX ix_monitor_run_open ON coordination.monitor_run USING btree (accepted_at, run_id) WHERE ended_at IS NULL;
CREATE INDEX ix_monitor_run_questions ON coordination.monitor_run USING btree (run_id) WHERE questions > 0;
CREATE INDEX ix_monitor_run_quiet ON coordination.monitor_run USING btree (updated_at) WHERE ended_at IS NULL;
CREATE INDEX ix_monitor_run_retries ON coordination.monitor_run USING btree (retries) WHERE retries > 0;
CREATE INDEX ix_monitor_run_status ON coordination.monitor_run USING btree (status, accepted_at, run_id);
CREATE INDEX ix_monitor_run_stuck ON coordination.monitor_run USING btree (accepted_at, run_id) WHERE stuck IS NOT NULL;
CREATE INDEX ix_monitor_run_terms ON coordination.monitor_run USING gin (tags, search) WITH (gin_pending_list_limit='512');
CREATE INDEX ix_monitor_run_tokens ON coordination.monitor_run USING btree (tokens) WHERE tokens > 0;
CREATE INDEX ix_monitor_run_total ON coordination.monitor_run USING btree (total_micro_usd, run_id);
CREATE INDEX ix_monitor_run_updated ON coordination.monitor_run USING btree (updated_at, run_id);
CREATE INDEX ix_monitor_run_version ON coordination.monitor_run USING btree (version);

CREATE TABLE coordination.monitor_secret (
    name text NOT NULL,
    value text NOT NULL,
    CONSTRAINT monitor_secret_pkey PRIMARY KEY (name)
);

CREATE OR REPLACE VIEW coordination.monitor_run_source AS
SELECT run_id, version AS row_version, tenant, name, lower(status) AS status, reason, requester, business_scope, accepted_at, deadline_at, ended_at,
       failed_step, steps, trace_parent
FROM coordination.whole_run;
