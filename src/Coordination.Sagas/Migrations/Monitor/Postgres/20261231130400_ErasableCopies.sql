--- Lets erasure find the monitor's copies of content. An alert is attributed if monitor_quote lists all runs and
--- ballots that it quotes.
CREATE TABLE coordination.monitor_quote (matter_id uuid NOT NULL, source_id uuid NOT NULL, PRIMARY KEY (matter_id, source_id));
CREATE INDEX ix_monitor_quote_source ON coordination.monitor_quote (source_id);
ALTER TABLE coordination.monitor_matter ADD COLUMN attributed boolean NOT NULL DEFAULT false;
ALTER TABLE coordination.monitor_notice ADD COLUMN attributed boolean NOT NULL DEFAULT false;
CREATE INDEX ix_monitor_matter_unattributed ON coordination.monitor_matter (id) WHERE NOT attributed;
CREATE INDEX ix_monitor_notice_unattributed ON coordination.monitor_notice (id) WHERE NOT attributed;
CREATE INDEX ix_monitor_usage_requester ON coordination.monitor_usage (substr(requester, 1, 200), day);
CREATE INDEX ix_monitor_operation_item_run ON coordination.monitor_operation_item (substr(target, 9, 36));
