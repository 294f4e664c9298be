--- Budgets for each fairness key and each tenant. A rule with a prefix covers many customers, and one without it has the id of its only budget.
--- A customer's budget has a tenant. Its rule is null after a raise, and its key is null for a tenant's budget or after an erasure.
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
ALTER TABLE budget ADD COLUMN tenant TEXT;
ALTER TABLE budget ADD COLUMN fairness_key TEXT;
ALTER TABLE budget ADD COLUMN rule TEXT;
CREATE INDEX ix_budget_of_agents ON budget (id) WHERE period IS NOT NULL AND tenant IS NULL;
