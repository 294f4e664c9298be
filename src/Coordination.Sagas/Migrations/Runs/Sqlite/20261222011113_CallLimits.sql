ALTER TABLE "agent_type" ADD "call_depth" INTEGER NULL;

ALTER TABLE "agent_type" ADD "called_runs" INTEGER NULL;

DROP VIEW coord_v1_agent_types;
CREATE VIEW coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at, call_depth, called_runs FROM agent_type;
