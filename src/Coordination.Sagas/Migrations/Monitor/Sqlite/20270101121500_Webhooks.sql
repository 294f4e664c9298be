--- The webhooks of the HTTP API: their deliveries, with the columns of monitor_notice, and how far each has read run_history.
CREATE TABLE monitor_webhook (
    id TEXT NOT NULL PRIMARY KEY,
    receiver TEXT NOT NULL,
    body TEXT NOT NULL,
    status TEXT NOT NULL,
    tries INTEGER NOT NULL,
    created_at INTEGER NOT NULL,
    due_at INTEGER NOT NULL,
    settled_at INTEGER,
    error TEXT
);
CREATE INDEX ix_monitor_webhook_due ON monitor_webhook (status, receiver, due_at);
CREATE INDEX ix_monitor_webhook_created_at ON monitor_webhook (created_at);
CREATE TABLE monitor_webhook_feed (receiver TEXT NOT NULL PRIMARY KEY, position TEXT NOT NULL, moved_at INTEGER NOT NULL);
