-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.monitor_matter (
    id uuid NOT NULL,
    topic text NOT NULL,
    kind text NOT NULL,
    title text NOT NULL,
    href text NOT NULL,
    seen_at timestamp with time zone NOT NULL,
    last_seen_at timestamp with time zone NOT NULL,
    ended_at timestamp with time zone,
    attributed boolean NOT NULL DEFAULT false,
    CONSTRAINT pk_monitor_matter PRIMARY KEY (id)
);
CREATE UNIQUE INDEX ix_monitor_matter_open ON coordination.monitor_matter USING btree (topic) WHERE ended_at IS NULL;
CREATE INDEX ix_monitor_matter_unattributed ON coordination.monitor_matter USING btree (id) WHERE NOT attributed;

CREATE TABLE coordination.monitor_notice (
    id uuid NOT NULL,
    matter_id uuid NOT NULL,
    receiver text NOT NULL,
    number integer NOT NULL,
    body text NOT NULL,
    status text NOT NULL,
    tries integer NOT NULL,
    created_at timestamp with time zone NOT NULL,
    due_at timestamp with time zone NOT NULL,
    settled_at timestamp with time zone,
    error text,
    attributed boolean NOT NULL DEFAULT false,
    CONSTRAINT pk_monitor_notice PRIMARY KEY (id)
);
CREATE INDEX ix_monitor_notice_created_at ON coordination.monitor_notice USING btree (created_at);
CREATE UNIQUE INDEX ix_monitor_notice_matter_id_receiver_number ON coordination.monitor_notice USING btree (matter_id, receiver, number);
CREATE INDEX ix_monitor_notice_unattributed ON coordination.monitor_notice USING btree (id) WHERE NOT attributed;
CREATE INDEX ix_monitor_notice_waiting ON coordination.monitor_notice USING btree (due_at) WHERE status = 'waiting'::text;

CREATE TABLE coordination.monitor_quote (
    matter_id uuid NOT NULL,
    source_id uuid NOT NULL,
    CONSTRAINT monitor_quote_pkey PRIMARY KEY (matter_id, source_id)
);
CREATE INDEX ix_monitor_quote_source ON coordination.monitor_quote USING btree (source_id);

CREATE TABLE coordination.monitor_turn (
    name text NOT NULL,
    owner text NOT NULL,
    until_at timestamp with time zone NOT NULL,
    CONSTRAINT pk_monitor_turn PRIMARY KEY (name)
);

CREATE TABLE coordination.monitor_webhook (
    id uuid NOT NULL,
    receiver text NOT NULL,
    body text NOT NULL,
    status text NOT NULL,
    tries integer NOT NULL,
    created_at timestamp with time zone NOT NULL,
    due_at timestamp with time zone NOT NULL,
    settled_at timestamp with time zone,
    error text,
    CONSTRAINT monitor_webhook_pkey PRIMARY KEY (id)
);
CREATE INDEX ix_monitor_webhook_created_at ON coordination.monitor_webhook USING btree (created_at);
CREATE INDEX ix_monitor_webhook_due ON coordination.monitor_webhook USING btree (status, receiver, due_at);

CREATE TABLE coordination.monitor_webhook_feed (
    receiver text NOT NULL,
    "position" text NOT NULL,
    moved_at timestamp with time zone NOT NULL,
    CONSTRAINT monitor_webhook_feed_pkey PRIMARY KEY (receiver)
);
