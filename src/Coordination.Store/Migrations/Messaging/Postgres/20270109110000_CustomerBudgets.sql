--- Budgets for each fairness key and each tenant. A rule with a prefix covers many customers, and one without it has the id of its only budget.
--- A customer's budget has a tenant. Its rule is null after a raise, and its key is null for a tenant's budget or after an erasure.
CREATE TABLE coordination.budget_rule (
    id text PRIMARY KEY,
    prefix text,
    period text NOT NULL,
    mode text NOT NULL,
    is_strict boolean NOT NULL,
    limit_usd bigint,
    limit_tokens bigint,
    changed_at timestamptz NOT NULL,
    changed_by text NOT NULL
);
ALTER TABLE coordination.budget ADD COLUMN tenant text, ADD COLUMN fairness_key text, ADD COLUMN rule text;
CREATE INDEX ix_budget_of_agents ON coordination.budget (id) WHERE period IS NOT NULL AND tenant IS NULL;

--- Every worker polls this function, so it must not read the customers' budgets.
CREATE OR REPLACE FUNCTION coordination.budget_coverage()
 RETURNS TABLE(agent_type text, prices text)
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$SELECT coordination.require_right('SELECT', 'budget', 'step_claim');
    SELECT NULL, concat(count(*), ' ', max(changed_at)) FROM coordination.model_price
    UNION ALL
    SELECT covered.name, NULL FROM coordination.budget b LEFT JOIN coordination.team t ON b.id = 'team:' || t.name || '/' || b.period
    CROSS JOIN LATERAL unnest(CASE WHEN b.id LIKE 'agent:%' THEN ARRAY[split_part(substr(b.id, 7), '/', 1)]
                                   ELSE string_to_array(t.agents || ',' || t.voters, ',') END) AS covered(name)
    WHERE b.period IS NOT NULL AND b.tenant IS NULL AND b.mode <> 'warn' AND covered.name <> '' AND (NOT left(CAST(SESSION_USER AS text), 5) = 'team-' OR EXISTS (SELECT FROM coordination.team own
        WHERE own.name = substr(SESSION_USER, 6) AND covered.name = ANY (string_to_array(own.agents || ',' || own.voters, ','))))
$function$;
