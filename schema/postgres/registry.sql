-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.agent_contract (
    agent_type text NOT NULL,
    contract text NOT NULL,
    CONSTRAINT pk_agent_contract PRIMARY KEY (agent_type, contract)
);

CREATE TABLE coordination.agent_instance (
    agent_type text NOT NULL,
    instance text NOT NULL,
    build text NOT NULL,
    contracts text NOT NULL,
    compensates boolean NOT NULL,
    last_seen_at timestamp with time zone NOT NULL,
    interval_ms bigint,
    CONSTRAINT pk_agent_instance PRIMARY KEY (agent_type, instance)
) WITH (fillfactor=70);

CREATE TABLE coordination.agent_order (
    token uuid NOT NULL,
    agent_type text NOT NULL,
    time_ms bigint NOT NULL,
    sent_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    turn_rank integer NOT NULL DEFAULT 2,
    tenant text NOT NULL DEFAULT ''::text,
    fairness_key text NOT NULL DEFAULT ''::text,
    CONSTRAINT pk_agent_order PRIMARY KEY (token)
);
CREATE INDEX ix_agent_order_held ON coordination.agent_order USING btree (agent_type, created_at) WHERE sent_at IS NULL;
CREATE INDEX ix_agent_order_lane ON coordination.agent_order USING btree (agent_type, turn_rank, tenant, fairness_key, created_at) WHERE sent_at IS NULL;
CREATE INDEX ix_agent_order_sent ON coordination.agent_order USING btree (agent_type) WHERE sent_at IS NOT NULL;

CREATE TABLE coordination.agent_type (
    agent_type text NOT NULL,
    first_seen_at timestamp with time zone NOT NULL,
    claims boolean NOT NULL DEFAULT false,
    contact text,
    owner text,
    purpose text,
    tools text,
    call_depth integer,
    called_runs integer,
    mcp_servers text,
    CONSTRAINT pk_agent_type PRIMARY KEY (agent_type)
);

CREATE TABLE coordination.contract_deprecation (
    agent_type text NOT NULL,
    contract text NOT NULL,
    deprecated_from timestamp with time zone,
    retired_from timestamp with time zone,
    successor text,
    announced text,
    CONSTRAINT contract_deprecation_pkey PRIMARY KEY (agent_type, contract)
);

CREATE TABLE coordination.contract_schema (
    agent_type text NOT NULL,
    contract text NOT NULL,
    hash text NOT NULL,
    input_schema text,
    output_schema text,
    build text NOT NULL,
    first_seen_at timestamp with time zone NOT NULL,
    last_seen_at timestamp with time zone NOT NULL,
    accepted_at timestamp with time zone,
    CONSTRAINT contract_schema_pkey PRIMARY KEY (agent_type, contract, hash)
);

CREATE TABLE coordination.monitor_usage (
    day timestamp with time zone NOT NULL,
    id uuid NOT NULL,
    kind text NOT NULL,
    name text NOT NULL,
    agent_type text NOT NULL,
    effect_class text NOT NULL,
    tenant text NOT NULL,
    run_name text NOT NULL,
    requester text NOT NULL,
    started_by text NOT NULL,
    uses bigint NOT NULL,
    last_at timestamp with time zone NOT NULL,
    CONSTRAINT monitor_usage_pkey PRIMARY KEY (day, id)
) WITH (fillfactor=70);
CREATE INDEX ix_monitor_usage_name ON coordination.monitor_usage USING btree (kind, name, day);
CREATE INDEX ix_monitor_usage_requester ON coordination.monitor_usage USING btree (substr(requester, 1, 200), day);

CREATE TABLE coordination.monitor_usage_declared (
    kind text NOT NULL,
    name text NOT NULL,
    since timestamp with time zone NOT NULL,
    CONSTRAINT monitor_usage_declared_pkey PRIMARY KEY (kind, name)
);

CREATE TABLE coordination.monitor_usage_feed (
    id integer NOT NULL,
    version bigint NOT NULL,
    "position" text NOT NULL,
    history_from timestamp with time zone NOT NULL,
    ballots_from timestamp with time zone NOT NULL,
    complete_since timestamp with time zone NOT NULL,
    counted_until timestamp with time zone,
    changed_at timestamp with time zone NOT NULL,
    CONSTRAINT monitor_usage_feed_pkey PRIMARY KEY (id)
);

CREATE TABLE coordination.monitor_usage_source (
    id uuid NOT NULL,
    journal_seq bigint NOT NULL,
    record_seq bigint NOT NULL,
    watched boolean NOT NULL,
    day timestamp with time zone NOT NULL,
    CONSTRAINT monitor_usage_source_pkey PRIMARY KEY (id)
);
CREATE INDEX ix_monitor_usage_source_day ON coordination.monitor_usage_source USING btree (day);
CREATE INDEX ix_monitor_usage_source_watched ON coordination.monitor_usage_source USING btree (id) WHERE watched;

CREATE OR REPLACE VIEW coordination.coord_v1_agent_contracts AS
SELECT c.agent_type, c.contract, s.input_schema, s.output_schema, a.announced_at, d.deprecated_from, d.retired_from, d.successor
FROM (SELECT agent_type, contract FROM coordination.agent_contract UNION SELECT agent_type, contract FROM coordination.contract_deprecation) c
LEFT JOIN coordination.contract_deprecation d ON d.agent_type = c.agent_type AND d.contract = c.contract
LEFT JOIN (SELECT agent_type, contract, max(last_seen_at) AS announced_at FROM coordination.contract_schema GROUP BY agent_type, contract) a
    ON a.agent_type = c.agent_type AND a.contract = c.contract
LEFT JOIN coordination.contract_schema s ON s.agent_type = c.agent_type AND s.contract = c.contract AND s.hash = (
    SELECT l.hash FROM coordination.contract_schema l WHERE l.agent_type = c.agent_type AND l.contract = c.contract
        AND l.last_seen_at > a.announced_at - interval '90 seconds'
    ORDER BY l.accepted_at IS NULL, l.accepted_at DESC, l.first_seen_at DESC, l.hash LIMIT 1);

CREATE OR REPLACE VIEW coordination.coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at, call_depth, called_runs, mcp_servers FROM coordination.agent_type;

CREATE OR REPLACE VIEW coordination.coord_v1_agents AS
SELECT agent_type, instance, build, contracts, compensates, last_seen_at, interval_ms FROM coordination.agent_instance;
