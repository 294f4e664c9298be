CREATE TABLE coordination.monitor_matter (
    id uuid NOT NULL,
    topic text NOT NULL,
    kind text NOT NULL,
    title text NOT NULL,
    href text NOT NULL,
    seen_at timestamp with time zone NOT NULL,
    last_seen_at timestamp with time zone NOT NULL,
    ended_at timestamp with time zone,
    CONSTRAINT pk_monitor_matter PRIMARY KEY (id)
);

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
    CONSTRAINT pk_monitor_notice PRIMARY KEY (id)
);

CREATE TABLE coordination.monitor_turn (
    name text NOT NULL,
    owner text NOT NULL,
    until_at timestamp with time zone NOT NULL,
    CONSTRAINT pk_monitor_turn PRIMARY KEY (name)
);

--- A topic has at most one open alert.
CREATE UNIQUE INDEX ix_monitor_matter_open ON coordination.monitor_matter (topic) WHERE ended_at IS NULL;

CREATE INDEX ix_monitor_notice_created_at ON coordination.monitor_notice (created_at);

CREATE UNIQUE INDEX ix_monitor_notice_matter_id_receiver_number ON coordination.monitor_notice (matter_id, receiver, number);

CREATE INDEX ix_monitor_notice_waiting ON coordination.monitor_notice (due_at) WHERE status = 'waiting';

CREATE VIEW coordination.monitor_journal_body AS
SELECT run_id, seq, at, step_id, args, result FROM coordination.effect_journal;
