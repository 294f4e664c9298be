--- Lets each request with a key delete expired keys without reading the table.
CREATE INDEX IF NOT EXISTS ix_monitor_answer_at ON coordination.monitor_answer (at);
