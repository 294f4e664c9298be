--- The schemas and deprecations of contracts, the MCP servers of agent types, and the announcement interval of
--- instances.
ALTER TABLE coordination.agent_type ADD COLUMN mcp_servers text;
ALTER TABLE coordination.agent_instance ADD COLUMN interval_ms bigint;
CREATE TABLE coordination.contract_schema (
    agent_type text NOT NULL, contract text NOT NULL, hash text NOT NULL, input_schema text, output_schema text, build text NOT NULL,
    first_seen_at timestamp with time zone NOT NULL, last_seen_at timestamp with time zone NOT NULL, accepted_at timestamp with time zone,
    PRIMARY KEY (agent_type, contract, hash));
CREATE TABLE coordination.contract_deprecation (
    agent_type text NOT NULL, contract text NOT NULL, deprecated_from timestamp with time zone, retired_from timestamp with time zone, successor text, announced text,
    PRIMARY KEY (agent_type, contract));
CREATE OR REPLACE VIEW coordination.coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at, call_depth, called_runs, mcp_servers FROM coordination.agent_type;
CREATE OR REPLACE VIEW coordination.coord_v1_agents AS
SELECT agent_type, instance, build, contracts, compensates, last_seen_at, interval_ms FROM coordination.agent_instance;
CREATE VIEW coordination.coord_v1_agent_contracts AS
SELECT c.agent_type, c.contract, s.input_schema, s.output_schema, a.announced_at, d.deprecated_from, d.retired_from, d.successor
FROM (SELECT agent_type, contract FROM coordination.agent_contract UNION SELECT agent_type, contract FROM coordination.contract_deprecation) c
LEFT JOIN coordination.contract_deprecation d ON d.agent_type = c.agent_type AND d.contract = c.contract
LEFT JOIN (SELECT agent_type, contract, max(last_seen_at) AS announced_at FROM coordination.contract_schema GROUP BY agent_type, contract) a
    ON a.agent_type = c.agent_type AND a.contract = c.contract
LEFT JOIN coordination.contract_schema s ON s.agent_type = c.agent_type AND s.contract = c.contract AND s.hash = (
    SELECT l.hash FROM coordination.contract_schema l WHERE l.agent_type = c.agent_type AND l.contract = c.contract
        AND l.last_seen_at > a.announced_at - interval '90 seconds'
    ORDER BY l.accepted_at IS NULL, l.accepted_at DESC, l.first_seen_at DESC, l.hash LIMIT 1);
