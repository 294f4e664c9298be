--- The lane of a held command. Older hosts leave the defaults: normal priority and no fairness key.
ALTER TABLE coordination.agent_order ADD COLUMN turn_rank integer NOT NULL DEFAULT 2;
ALTER TABLE coordination.agent_order ADD COLUMN tenant text NOT NULL DEFAULT '';
ALTER TABLE coordination.agent_order ADD COLUMN fairness_key text NOT NULL DEFAULT '';
CREATE INDEX ix_agent_order_lane ON coordination.agent_order (agent_type, turn_rank, tenant, fairness_key, created_at) WHERE sent_at IS NULL;
