--- The schemas and deprecations of contracts, the MCP servers of agent types, and the announcement interval of
--- instances.
ALTER TABLE agent_type ADD COLUMN mcp_servers TEXT;
ALTER TABLE agent_instance ADD COLUMN interval_ms INTEGER;
CREATE TABLE contract_schema (
    agent_type TEXT NOT NULL, contract TEXT NOT NULL, hash TEXT NOT NULL, input_schema TEXT, output_schema TEXT, build TEXT NOT NULL,
    first_seen_at INTEGER NOT NULL, last_seen_at INTEGER NOT NULL, accepted_at INTEGER,
    PRIMARY KEY (agent_type, contract, hash));
CREATE TABLE contract_deprecation (
    agent_type TEXT NOT NULL, contract TEXT NOT NULL, deprecated_from INTEGER, retired_from INTEGER, successor TEXT, announced TEXT,
    PRIMARY KEY (agent_type, contract));
DROP VIEW coord_v1_agent_types;
CREATE VIEW coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at, call_depth, called_runs, mcp_servers FROM agent_type;
DROP VIEW coord_v1_agents;
CREATE VIEW coord_v1_agents AS
SELECT agent_type, instance, build, contracts, compensates, last_seen_at, interval_ms FROM agent_instance;
CREATE VIEW coord_v1_agent_contracts AS
SELECT c.agent_type, c.contract, s.input_schema, s.output_schema, a.announced_at, d.deprecated_from, d.retired_from, d.successor
FROM (SELECT agent_type, contract FROM agent_contract UNION SELECT agent_type, contract FROM contract_deprecation) c
LEFT JOIN contract_deprecation d ON d.agent_type = c.agent_type AND d.contract = c.contract
LEFT JOIN (SELECT agent_type, contract, max(last_seen_at) AS announced_at FROM contract_schema GROUP BY agent_type, contract) a
    ON a.agent_type = c.agent_type AND a.contract = c.contract
LEFT JOIN contract_schema s ON s.agent_type = c.agent_type AND s.contract = c.contract AND s.hash = (
    SELECT l.hash FROM contract_schema l WHERE l.agent_type = c.agent_type AND l.contract = c.contract
        AND l.last_seen_at > a.announced_at - 90000000
    ORDER BY l.accepted_at IS NULL, l.accepted_at DESC, l.first_seen_at DESC, l.hash LIMIT 1);
