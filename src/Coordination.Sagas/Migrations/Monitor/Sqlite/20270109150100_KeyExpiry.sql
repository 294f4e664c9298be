--- Lets each request with a key delete expired keys without reading the table.
CREATE INDEX ix_monitor_answer_at ON monitor_answer (at);
