ALTER TABLE coordination.agent_type ADD contact text;

ALTER TABLE coordination.agent_type ADD owner text;

ALTER TABLE coordination.agent_type ADD purpose text;

ALTER TABLE coordination.agent_type ADD tools text;

CREATE VIEW coordination.coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at FROM coordination.agent_type;
