-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE budget (
    id TEXT PRIMARY KEY,
    period TEXT,
    period_start INTEGER,
    period_end INTEGER,
    mode TEXT NOT NULL,
    is_strict INTEGER NOT NULL,
    limit_usd INTEGER,
    limit_tokens INTEGER,
    spent_usd INTEGER NOT NULL,
    spent_tokens INTEGER NOT NULL,
    reserved_usd INTEGER NOT NULL,
    reserved_tokens INTEGER NOT NULL,
    unknown_calls INTEGER NOT NULL,
    revision INTEGER NOT NULL,
    changed_at INTEGER NOT NULL,
    changed_by TEXT NOT NULL,
    tenant TEXT,
    fairness_key TEXT,
    rule TEXT
);
CREATE INDEX ix_budget_changed_at ON budget (changed_at);
CREATE INDEX ix_budget_of_agents ON budget (id) WHERE period IS NOT NULL AND tenant IS NULL;
CREATE INDEX ix_budget_period ON budget (id) WHERE period IS NOT NULL;

CREATE TABLE budget_rule (
    id TEXT PRIMARY KEY,
    prefix TEXT,
    period TEXT NOT NULL,
    mode TEXT NOT NULL,
    is_strict INTEGER NOT NULL,
    limit_usd INTEGER,
    limit_tokens INTEGER,
    changed_at INTEGER NOT NULL,
    changed_by TEXT NOT NULL
);

CREATE TABLE budget_wait (
    run_id TEXT NOT NULL,
    step_id TEXT NOT NULL,
    budget_id TEXT NOT NULL,
    revision INTEGER NOT NULL,
    agent_type TEXT NOT NULL,
    unpriced_model TEXT,
    since INTEGER NOT NULL,
    PRIMARY KEY (run_id, step_id, budget_id)
);
CREATE INDEX ix_budget_wait_budget_id ON budget_wait (budget_id, since);

CREATE TABLE model_price (
    model TEXT PRIMARY KEY,
    price TEXT NOT NULL,
    changed_at INTEGER NOT NULL,
    changed_by TEXT NOT NULL
);

CREATE TABLE run_chain (
    run_id TEXT PRIMARY KEY,
    origin_run_id TEXT NOT NULL,
    chain_id TEXT NOT NULL,
    kind TEXT NOT NULL,
    requester TEXT NOT NULL,
    submitter TEXT,
    streak integer NOT NULL,
    at INTEGER NOT NULL
);
CREATE INDEX ix_run_chain_at ON run_chain (at);
CREATE INDEX ix_run_chain_origin_run_id ON run_chain (origin_run_id);

CREATE TABLE run_cost (
    run_id TEXT NOT NULL,
    scope TEXT NOT NULL,
    usd INTEGER NOT NULL,
    tokens INTEGER NOT NULL,
    calls INTEGER NOT NULL,
    unknown_calls INTEGER NOT NULL,
    estimated_calls INTEGER NOT NULL,
    changed_at INTEGER NOT NULL,
    PRIMARY KEY (run_id, scope)
);
CREATE INDEX ix_run_cost_changed_at ON run_cost (changed_at);

CREATE TABLE spend (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    run_id TEXT NOT NULL,
    step_id TEXT NOT NULL,
    attempt integer NOT NULL,
    epoch INTEGER NOT NULL,
    effect_key TEXT NOT NULL,
    at INTEGER NOT NULL,
    state TEXT NOT NULL,
    settled INTEGER NOT NULL DEFAULT FALSE,
    agent_type TEXT,
    tenant TEXT,
    model TEXT,
    budgets TEXT,
    charged_usd INTEGER,
    charged_tokens INTEGER,
    outcome_seq INTEGER,
    usd INTEGER,
    tokens INTEGER,
    accuracy TEXT
);
CREATE INDEX ix_spend_at ON spend (at);
CREATE INDEX ix_spend_run_id ON spend (run_id, outcome_seq);
CREATE INDEX ix_spend_unsettled ON spend (id) WHERE NOT settled;
CREATE TRIGGER spend_accuracy AFTER UPDATE OF outcome_seq ON spend WHEN NEW.usd IS NOT NULL
BEGIN
    UPDATE spend SET accuracy = (
        SELECT CASE WHEN j.detail LIKE '%The cost is a lower bound.%' THEN 'at-least' WHEN j.detail LIKE '%The cost is approximate.%' THEN 'about' END
        FROM effect_journal j WHERE j.run_id = NEW.run_id AND j.seq = NEW.outcome_seq AND j.model IS NOT NULL)
    WHERE id = NEW.id;
END;

CREATE TABLE spend_alert (
    id TEXT PRIMARY KEY,
    kind TEXT NOT NULL,
    budget_id TEXT,
    revision INTEGER,
    run_id TEXT,
    agent_type TEXT,
    message TEXT NOT NULL,
    raised_at INTEGER NOT NULL,
    logged INTEGER NOT NULL
);
CREATE INDEX ix_spend_alert_new ON spend_alert (id) WHERE NOT logged;
CREATE INDEX ix_spend_alert_raised_at ON spend_alert (raised_at);

CREATE TABLE spend_day (
    day INTEGER NOT NULL,
    tenant TEXT NOT NULL,
    team TEXT NOT NULL,
    agent_type TEXT NOT NULL,
    owner TEXT NOT NULL,
    requester TEXT NOT NULL,
    model TEXT NOT NULL,
    usd INTEGER NOT NULL,
    tokens INTEGER NOT NULL,
    calls INTEGER NOT NULL,
    unknown_calls INTEGER NOT NULL,
    estimated_calls INTEGER NOT NULL,
    PRIMARY KEY (day, tenant, team, agent_type, owner, requester, model)
);
CREATE INDEX ix_spend_day_requester ON spend_day (day, tenant, requester);

CREATE VIEW coord_v1_run_costs AS
SELECT run_id, scope, usd AS cost_micro_usd, tokens, calls, unknown_calls, estimated_calls, changed_at FROM run_cost;

CREATE VIEW coord_v1_spend AS
SELECT day, tenant, NULLIF(team, '') AS team, agent_type, NULLIF(owner, '') AS owner, NULLIF(requester, '') AS requester, model,
       usd AS cost_micro_usd, tokens, calls, unknown_calls, estimated_calls
FROM spend_day;

CREATE VIEW coord_v1_spend_alerts AS
SELECT a.id, a.kind, a.budget_id, a.run_id, a.agent_type, a.message, a.raised_at,
       CASE WHEN a.budget_id IS NULL THEN a.raised_at > CAST((unixepoch('subsec') - 86400) * 1000000 AS INTEGER)
            WHEN b.id IS NULL OR b.revision <> a.revision THEN FALSE
            WHEN a.kind = 'budget-held' THEN EXISTS (SELECT 1 FROM budget_wait w WHERE w.budget_id = b.id)
            WHEN a.kind = 'budget-warning' AND EXISTS (SELECT 1 FROM spend_alert o
                WHERE o.id IN ('budget-held ' || b.id || ' ' || b.revision, 'budget-exceeded ' || b.id || ' ' || b.revision)) THEN FALSE
            WHEN b.period IS NULL THEN a.raised_at > CAST((unixepoch('subsec') - 86400) * 1000000 AS INTEGER)
            ELSE b.period_end > CAST(unixepoch('subsec') * 1000000 AS INTEGER) END AS is_open
FROM spend_alert a LEFT JOIN budget b ON b.id = a.budget_id;
