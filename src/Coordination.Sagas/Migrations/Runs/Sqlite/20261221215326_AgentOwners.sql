ALTER TABLE "agent_type" ADD "contact" TEXT NULL;

ALTER TABLE "agent_type" ADD "owner" TEXT NULL;

ALTER TABLE "agent_type" ADD "purpose" TEXT NULL;

ALTER TABLE "agent_type" ADD "tools" TEXT NULL;

CREATE VIEW coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at FROM agent_type;
