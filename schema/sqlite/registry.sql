-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE "agent_contract" (
    "agent_type" TEXT NOT NULL,
    "contract" TEXT NOT NULL,
    CONSTRAINT "pk_agent_contract" PRIMARY KEY ("agent_type", "contract")
);

CREATE TABLE "agent_instance" (
    "agent_type" TEXT NOT NULL,
    "instance" TEXT NOT NULL,
    "build" TEXT NOT NULL,
    "contracts" TEXT NOT NULL,
    "compensates" INTEGER NOT NULL,
    "last_seen_at" INTEGER NOT NULL,
    interval_ms INTEGER,
    CONSTRAINT "pk_agent_instance" PRIMARY KEY ("agent_type", "instance")
);

CREATE TABLE "agent_order" (
    "token" TEXT NOT NULL CONSTRAINT "pk_agent_order" PRIMARY KEY,
    "agent_type" TEXT NOT NULL,
    "time_ms" INTEGER NOT NULL,
    "sent_at" INTEGER NULL,
    "created_at" INTEGER NOT NULL,
    turn_rank INTEGER NOT NULL DEFAULT 2,
    tenant TEXT NOT NULL DEFAULT '',
    fairness_key TEXT NOT NULL DEFAULT ''
);
CREATE INDEX "ix_agent_order_held" ON "agent_order" ("agent_type", "created_at") WHERE sent_at IS NULL;
CREATE INDEX ix_agent_order_lane ON agent_order (agent_type, turn_rank, tenant, fairness_key, created_at) WHERE sent_at IS NULL;
CREATE INDEX "ix_agent_order_sent" ON "agent_order" ("agent_type") WHERE sent_at IS NOT NULL;

CREATE TABLE "agent_type" (
    "agent_type" TEXT NOT NULL CONSTRAINT "pk_agent_type" PRIMARY KEY,
    "first_seen_at" INTEGER NOT NULL,
    "claims" INTEGER NOT NULL DEFAULT 0,
    "contact" TEXT NULL,
    "owner" TEXT NULL,
    "purpose" TEXT NULL,
    "tools" TEXT NULL,
    "call_depth" INTEGER NULL,
    "called_runs" INTEGER NULL,
    mcp_servers TEXT
);

CREATE TABLE contract_deprecation (
    agent_type TEXT NOT NULL,
    contract TEXT NOT NULL,
    deprecated_from INTEGER,
    retired_from INTEGER,
    successor TEXT,
    announced TEXT,
    PRIMARY KEY (agent_type, contract)
);

CREATE TABLE contract_schema (
    agent_type TEXT NOT NULL,
    contract TEXT NOT NULL,
    hash TEXT NOT NULL,
    input_schema TEXT,
    output_schema TEXT,
    build TEXT NOT NULL,
    first_seen_at INTEGER NOT NULL,
    last_seen_at INTEGER NOT NULL,
    accepted_at INTEGER,
    PRIMARY KEY (agent_type, contract, hash)
);

CREATE TABLE monitor_usage (
    day INTEGER NOT NULL,
    id TEXT NOT NULL,
    kind TEXT NOT NULL,
    name TEXT NOT NULL,
    agent_type TEXT NOT NULL,
    effect_class TEXT NOT NULL,
    tenant TEXT NOT NULL,
    run_name TEXT NOT NULL,
    requester TEXT NOT NULL,
    started_by TEXT NOT NULL,
    uses INTEGER NOT NULL,
    last_at INTEGER NOT NULL,
    PRIMARY KEY (day, id)
);
CREATE INDEX ix_monitor_usage_name ON monitor_usage (kind, name, day);
CREATE INDEX ix_monitor_usage_requester ON monitor_usage (substr(requester, 1, 200), day);

CREATE TABLE monitor_usage_declared (
    kind TEXT NOT NULL,
    name TEXT NOT NULL,
    since INTEGER NOT NULL,
    PRIMARY KEY (kind, name)
);

CREATE TABLE monitor_usage_feed (
    id INTEGER NOT NULL PRIMARY KEY,
    version INTEGER NOT NULL,
    position TEXT NOT NULL,
    history_from INTEGER NOT NULL,
    ballots_from INTEGER NOT NULL,
    complete_since INTEGER NOT NULL,
    counted_until INTEGER,
    changed_at INTEGER NOT NULL
);

CREATE TABLE monitor_usage_source (
    id TEXT NOT NULL PRIMARY KEY,
    journal_seq INTEGER NOT NULL,
    record_seq INTEGER NOT NULL,
    watched INTEGER NOT NULL,
    day INTEGER NOT NULL
);
CREATE INDEX ix_monitor_usage_source_day ON monitor_usage_source (day);
CREATE INDEX ix_monitor_usage_source_watched ON monitor_usage_source (id) WHERE watched;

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

CREATE VIEW coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at, call_depth, called_runs, mcp_servers FROM agent_type;

CREATE VIEW coord_v1_agents AS
SELECT agent_type, instance, build, contracts, compensates, last_seen_at, interval_ms FROM agent_instance;
