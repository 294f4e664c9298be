--- Lets erasure find the monitor's copies of content. An alert is attributed if monitor_quote lists all runs and
--- ballots that it quotes.
CREATE TABLE monitor_quote (matter_id TEXT NOT NULL, source_id TEXT NOT NULL, PRIMARY KEY (matter_id, source_id));
CREATE INDEX ix_monitor_quote_source ON monitor_quote (source_id);
ALTER TABLE monitor_matter ADD COLUMN attributed INTEGER NOT NULL DEFAULT 0;
ALTER TABLE monitor_notice ADD COLUMN attributed INTEGER NOT NULL DEFAULT 0;
CREATE INDEX ix_monitor_matter_unattributed ON monitor_matter (id) WHERE NOT attributed;
CREATE INDEX ix_monitor_notice_unattributed ON monitor_notice (id) WHERE NOT attributed;
CREATE INDEX ix_monitor_usage_requester ON monitor_usage (substr(requester, 1, 200), day);
CREATE INDEX ix_monitor_operation_item_run ON monitor_operation_item (substr(target, 9, 36));
