--- The lane of a held command. Older hosts leave the defaults: normal priority and no fairness key.
ALTER TABLE agent_order ADD COLUMN turn_rank INTEGER NOT NULL DEFAULT 2;
ALTER TABLE agent_order ADD COLUMN tenant TEXT NOT NULL DEFAULT '';
ALTER TABLE agent_order ADD COLUMN fairness_key TEXT NOT NULL DEFAULT '';
CREATE INDEX ix_agent_order_lane ON agent_order (agent_type, turn_rank, tenant, fairness_key, created_at) WHERE sent_at IS NULL;
