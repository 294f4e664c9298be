--- The webhooks of the HTTP API: their deliveries, with the columns of monitor_notice, and how far each has read run_history.
CREATE TABLE coordination.monitor_webhook (
    id uuid NOT NULL PRIMARY KEY,
    receiver text NOT NULL,
    body text NOT NULL,
    status text NOT NULL,
    tries integer NOT NULL,
    created_at timestamp with time zone NOT NULL,
    due_at timestamp with time zone NOT NULL,
    settled_at timestamp with time zone,
    error text
);
CREATE INDEX ix_monitor_webhook_due ON coordination.monitor_webhook (status, receiver, due_at);
CREATE INDEX ix_monitor_webhook_created_at ON coordination.monitor_webhook (created_at);
CREATE TABLE coordination.monitor_webhook_feed (receiver text NOT NULL PRIMARY KEY, position text NOT NULL, moved_at timestamp with time zone NOT NULL);
