ALTER TABLE coordination.agent_type ADD call_depth integer;

ALTER TABLE coordination.agent_type ADD called_runs integer;

CREATE OR REPLACE VIEW coordination.coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at, call_depth, called_runs FROM coordination.agent_type;
