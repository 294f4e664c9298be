--- Prices, budgets and the ledger of paid calls. Every installation has this module, so hosts and workers can both rely
--- on them. charge turns sequential scans off. budgets_of_claim, which it calls, turns them on again, because it must
--- scan the teams.
CREATE TABLE coordination.model_price (model text PRIMARY KEY, price text NOT NULL, changed_at timestamptz NOT NULL, changed_by text NOT NULL);

-- The sums are those of the current period. A raise, a new setting and a new period increment the revision.
CREATE TABLE coordination.budget (
    id text PRIMARY KEY, period text, period_start timestamptz, period_end timestamptz, mode text NOT NULL, is_strict boolean NOT NULL,
    limit_usd bigint, limit_tokens bigint, spent_usd bigint NOT NULL, spent_tokens bigint NOT NULL, reserved_usd bigint NOT NULL, reserved_tokens bigint NOT NULL,
    unknown_calls bigint NOT NULL, revision bigint NOT NULL, changed_at timestamptz NOT NULL, changed_by text NOT NULL);
CREATE INDEX ix_budget_period ON coordination.budget (id) WHERE period IS NOT NULL;
CREATE INDEX ix_budget_changed_at ON coordination.budget (changed_at);

CREATE TABLE coordination.budget_wait (
    run_id uuid NOT NULL, step_id text NOT NULL, budget_id text NOT NULL, revision bigint NOT NULL, agent_type text NOT NULL, unpriced_model text,
    since timestamptz NOT NULL, PRIMARY KEY (run_id, step_id, budget_id));
CREATE INDEX ix_budget_wait_budget_id ON coordination.budget_wait (budget_id, since);

-- One row for each paid call: charged, then begun with its intent, then ended with its outcome, or void if it cost nothing.
CREATE TABLE coordination.spend (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, run_id uuid NOT NULL, step_id text NOT NULL, attempt integer NOT NULL, epoch bigint NOT NULL, effect_key text NOT NULL,
    at timestamptz NOT NULL, state text NOT NULL, settled boolean NOT NULL DEFAULT FALSE, agent_type text, tenant text, model text,
    budgets text, charged_usd bigint, charged_tokens bigint, outcome_seq bigint, usd bigint, tokens bigint);
CREATE INDEX ix_spend_run_id ON coordination.spend (run_id, outcome_seq);
CREATE INDEX ix_spend_at ON coordination.spend (at);
CREATE INDEX ix_spend_unsettled ON coordination.spend (id) WHERE NOT settled;

CREATE TABLE coordination.spend_day (
    day timestamptz NOT NULL, tenant text NOT NULL, team text NOT NULL, agent_type text NOT NULL, owner text NOT NULL, requester text NOT NULL, model text NOT NULL,
    usd bigint NOT NULL, tokens bigint NOT NULL, calls bigint NOT NULL, unknown_calls bigint NOT NULL, estimated_calls bigint NOT NULL,
    PRIMARY KEY (day, tenant, team, agent_type, owner, requester, model));

-- The runs and ballots that a step has caused. A chain is a run that no step submitted, with everything that it causes.
CREATE TABLE coordination.run_chain (
    run_id uuid PRIMARY KEY, origin_run_id uuid NOT NULL, chain_id uuid NOT NULL, kind text NOT NULL, requester text NOT NULL,
    submitter text, streak integer NOT NULL, at timestamptz NOT NULL);
CREATE INDEX ix_run_chain_origin_run_id ON coordination.run_chain (origin_run_id);
CREATE INDEX ix_run_chain_at ON coordination.run_chain (at);

-- Settled sums. The scope is own, total (with child runs and votes) or chain (with detached runs too).
CREATE TABLE coordination.run_cost (
    run_id uuid NOT NULL, scope text NOT NULL, usd bigint NOT NULL, tokens bigint NOT NULL, calls bigint NOT NULL, unknown_calls bigint NOT NULL,
    estimated_calls bigint NOT NULL, changed_at timestamptz NOT NULL, PRIMARY KEY (run_id, scope));
CREATE INDEX ix_run_cost_changed_at ON coordination.run_cost (changed_at);

CREATE TABLE coordination.spend_alert (
    id text PRIMARY KEY, kind text NOT NULL, budget_id text, revision bigint, run_id uuid, agent_type text, message text NOT NULL,
    raised_at timestamptz NOT NULL, logged boolean NOT NULL);
CREATE INDEX ix_spend_alert_raised_at ON coordination.spend_alert (raised_at);
CREATE INDEX ix_spend_alert_new ON coordination.spend_alert (id) WHERE NOT logged;

CREATE VIEW coordination.coord_v1_spend AS
SELECT day, tenant, NULLIF(team, '') AS team, agent_type, NULLIF(owner, '') AS owner, NULLIF(requester, '') AS requester, model,
       usd AS cost_micro_usd, tokens, calls, unknown_calls, estimated_calls
FROM coordination.spend_day;

CREATE VIEW coordination.coord_v1_run_costs AS
SELECT run_id, scope, usd AS cost_micro_usd, tokens, calls, unknown_calls, estimated_calls, changed_at FROM coordination.run_cost;

CREATE VIEW coordination.coord_v1_spend_alerts AS
SELECT a.id, a.kind, a.budget_id, a.run_id, a.agent_type, a.message, a.raised_at,
       CASE WHEN a.budget_id IS NULL THEN a.raised_at > statement_timestamp() - interval '1 day'
            WHEN b.id IS NULL OR b.revision <> a.revision THEN FALSE
            WHEN a.kind = 'budget-held' THEN EXISTS (SELECT 1 FROM coordination.budget_wait w WHERE w.budget_id = b.id)
            WHEN a.kind = 'budget-warning' AND EXISTS (SELECT 1 FROM coordination.spend_alert o
                WHERE o.id IN ('budget-held ' || b.id || ' ' || b.revision, 'budget-exceeded ' || b.id || ' ' || b.revision)) THEN FALSE
            WHEN b.period IS NULL THEN a.raised_at > statement_timestamp() - interval '1 day'
            ELSE b.period_end > clock_timestamp() END AS is_open
FROM coordination.spend_alert a LEFT JOIN coordination.budget b ON b.id = a.budget_id;

-- The functions name tables of other modules, which PL/pgSQL resolves only when they run.
CREATE FUNCTION coordination.model_prices() RETURNS TABLE (model text, price text) LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp
    AS 'SELECT model, price FROM coordination.model_price';

-- What workers poll: the caller's agent types that an enforcing budget covers, and a version of the price list.
CREATE FUNCTION coordination.budget_coverage() RETURNS TABLE (agent_type text, prices text) LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT NULL, concat(count(*), ' ', max(changed_at)) FROM coordination.model_price
    UNION ALL
    SELECT covered.name, NULL FROM coordination.budget b LEFT JOIN coordination.team t ON b.id = 'team:' || t.name || '/' || b.period
    CROSS JOIN LATERAL unnest(CASE WHEN b.id LIKE 'agent:%' THEN ARRAY[split_part(substr(b.id, 7), '/', 1)]
                                   ELSE string_to_array(t.agents || ',' || t.voters, ',') END) AS covered(name)
    WHERE b.period IS NOT NULL AND b.mode <> 'warn' AND covered.name <> '' AND (NOT left(CAST(SESSION_USER AS text), 5) = 'team-' OR EXISTS (SELECT FROM coordination.team own
        WHERE own.name = substr(SESSION_USER, 6) AND covered.name = ANY (string_to_array(own.agents || ',' || own.voters, ','))))
$$;

-- An open claim of the caller, with the ids of the budgets that may cover it. A team can only insert claims that the host has assigned to it.
CREATE FUNCTION coordination.budgets_of_claim(of_claim uuid, of_epoch bigint)
    RETURNS TABLE (run_id uuid, step_id text, attempt integer, agent_type text, tenant text, ids text[]) LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = on AS $$
BEGIN
    RETURN QUERY
    SELECT c.run_id, c.step_id::text, c.attempt, c.agent_type::text, c.tenant,
           string_to_array(coalesce(r.budgets, ''), ' ') || ARRAY(SELECT scope || '/' || per
               FROM unnest(ARRAY['agent:' || c.agent_type, 'team:' || t.name]) AS scope, unnest(ARRAY['hour', 'day', 'month']) AS per WHERE scope IS NOT NULL)
    FROM coordination.step_claim c
    LEFT JOIN coordination.run r ON r.run_id = c.run_id AND r.tenant = c.tenant AND strpos(c.step_id, '~') = 0
    LEFT JOIN coordination.team t ON c.agent_type = ANY (string_to_array(t.agents || ',' || t.voters, ','))
    WHERE c.id = of_claim AND c.epoch = of_epoch AND c.state = 'open'
        AND (NOT left(CAST(SESSION_USER AS text), 5) = 'team-' OR (t.name = substr(SESSION_USER, 6) AND t.tenant = c.tenant));
END $$;

-- What the claim's budgets have left. A call that has ended counts with its outcome, even before a host has settled it.
CREATE FUNCTION coordination.budget_left(of_claim uuid, of_epoch bigint) RETURNS TABLE (usd bigint, tokens bigint) LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT min(b.limit_usd - CASE WHEN b.period_end <= now() THEN 0 ELSE b.spent_usd + open.usd END)::bigint,
           min(b.limit_tokens - CASE WHEN b.period_end <= now() THEN 0 ELSE b.spent_tokens + open.tokens END)::bigint
    FROM coordination.budgets_of_claim(of_claim, of_epoch) c JOIN coordination.budget b ON b.id = ANY (c.ids)
    CROSS JOIN LATERAL (SELECT coalesce(sum(coalesce(s.usd, s.charged_usd)), 0) AS usd, coalesce(sum(coalesce(s.tokens, s.charged_tokens)), 0) AS tokens
        FROM coordination.spend s WHERE NOT s.settled AND s.state <> 'void' AND (b.period IS NULL OR s.at >= b.period_start)
            AND (s.run_id = c.run_id OR b.id = ANY (string_to_array(s.budgets, ' ')))) AS open
$$;

-- Reserves a call's estimate in all its enforcing budgets or in none. It returns no row if the call may be made. BudgetRules.Judge is the same rule for SQLite.
CREATE FUNCTION coordination.charge(of_claim uuid, of_epoch bigint, of_key text, of_model text, usd bigint, tokens bigint, most_usd bigint, most_tokens bigint)
    RETURNS TABLE (verdict text, budget_id text, limit_usd bigint, limit_tokens bigint, spent_usd bigint, spent_tokens bigint, period_end timestamptz, unknown_calls bigint)
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
    -- Planning each call would cost more than executing it, and a plan made for empty tables must still use their indexes.
    SET plan_cache_mode = force_generic_plan SET enable_seqscan = off AS $$
DECLARE
    claim record;
    covering text[];
    any_strict boolean;
    first_end timestamptz;
    moment timestamptz;
    refusal record;
BEGIN
    IF tokens IS NULL OR most_tokens IS NULL OR (usd IS NULL) <> (most_usd IS NULL) OR of_key IS NULL OR length(of_key) > 100
        OR least(usd, tokens, most_usd, most_tokens) < 0 OR greatest(usd, tokens, most_usd, most_tokens) > 10000000000 THEN
        RAISE EXCEPTION 'A charge must be from 0 to 10,000,000,000.' USING ERRCODE = '22003';
    END IF;
    SELECT * INTO claim FROM coordination.budgets_of_claim(of_claim, of_epoch);
    IF NOT FOUND THEN
        verdict := 'fenced';
        RETURN NEXT;
        RETURN;
    END IF;
    IF 'compensation' = ANY (claim.ids) OR EXISTS (SELECT FROM coordination.spend s WHERE s.run_id = claim.run_id AND s.outcome_seq IS NULL
        AND s.step_id = claim.step_id AND s.effect_key = of_key AND s.attempt = claim.attempt AND s.epoch = of_epoch AND s.state = 'charged') THEN
        RETURN;
    END IF;

    -- Every writer locks budgets in this order. The later statements see what the previous holder has committed.
    SELECT array_agg(l.id), bool_or(l.is_strict), min(l.period_end) INTO covering, any_strict, first_end
    FROM (SELECT b.id, b.is_strict, b.period_end FROM coordination.budget b WHERE b.id = ANY (claim.ids) AND b.mode <> 'warn' ORDER BY b.id FOR UPDATE) AS l;
    IF covering IS NULL THEN
        RETURN;
    ELSIF any_strict THEN
        usd := most_usd;
        tokens := most_tokens;
    END IF;
    moment := clock_timestamp();
    IF first_end <= moment THEN
        UPDATE coordination.budget b SET period_start = date_trunc(b.period, moment, 'UTC'),
            period_end = (date_trunc(b.period, moment AT TIME ZONE 'UTC') + ('1 ' || b.period)::interval) AT TIME ZONE 'UTC',
            spent_usd = 0, spent_tokens = 0, reserved_usd = 0, reserved_tokens = 0, unknown_calls = 0, revision = b.revision + 1
        WHERE b.id = ANY (covering) AND b.period_end <= moment;
    END IF;

    SELECT * INTO refusal FROM (SELECT b.*, CASE
            WHEN b.spent_usd + greatest(usd, 1) > b.limit_usd OR b.spent_tokens + greatest(tokens, CASE WHEN b.limit_tokens = 0 THEN 1 END) > b.limit_tokens THEN b.mode
            WHEN usd IS NULL AND b.limit_tokens IS NULL THEN b.mode || '-unpriced'
            WHEN b.spent_usd + b.reserved_usd + usd > b.limit_usd OR b.spent_tokens + b.reserved_tokens + tokens > b.limit_tokens THEN 'reserved' END AS why
        FROM coordination.budget b WHERE b.id = ANY (covering)) AS judged
    WHERE judged.why IS NOT NULL ORDER BY judged.why COLLATE "C", judged.id LIMIT 1;
    IF FOUND THEN
        IF refusal.why <> 'reserved' THEN
            -- Written under the lock that a raise takes, so a raise that follows finds this step.
            INSERT INTO coordination.budget_wait AS w (run_id, step_id, budget_id, revision, agent_type, unpriced_model, since)
            VALUES (claim.run_id, claim.step_id, refusal.id, refusal.revision, claim.agent_type,
                CASE WHEN refusal.why LIKE '%-unpriced' THEN left(coalesce(of_model, ''), 100) END, moment)
            ON CONFLICT ON CONSTRAINT budget_wait_pkey DO UPDATE SET revision = excluded.revision, unpriced_model = excluded.unpriced_model;
        END IF;
        RETURN QUERY SELECT refusal.why, refusal.id, refusal.limit_usd, refusal.limit_tokens, refusal.spent_usd, refusal.spent_tokens, refusal.period_end, refusal.unknown_calls;
        RETURN;
    END IF;

    -- The intent's commit follows and flushes this one, so the budgets need not stay locked until the disk has answered.
    PERFORM set_config('synchronous_commit', 'off', TRUE);
    UPDATE coordination.budget b SET reserved_usd = b.reserved_usd + coalesce(usd, 0), reserved_tokens = b.reserved_tokens + tokens WHERE b.id = ANY (covering);
    INSERT INTO coordination.spend (run_id, step_id, attempt, epoch, effect_key, at, state, agent_type, tenant, model, budgets, charged_usd, charged_tokens)
    VALUES (claim.run_id, claim.step_id, claim.attempt, of_epoch, of_key, moment, 'charged', claim.agent_type, claim.tenant, left(of_model, 100),
        array_to_string(covering, ' '), usd, tokens);
END $$;

-- The own and the total cost of a run that the caller may see, as ten numbers; null if it has spent nothing.
CREATE FUNCTION coordination.cost_of_run(of_run uuid) RETURNS text LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM coordination.spend WHERE run_id = of_run) AND NOT EXISTS (SELECT FROM coordination.run_chain WHERE origin_run_id = of_run) THEN
        RETURN NULL;
    ELSIF left(CAST(SESSION_USER AS text), 5) = 'team-' THEN
        IF NOT EXISTS (SELECT FROM coordination.run r WHERE r.run_id = of_run AND strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0) THEN
            RETURN NULL;
        END IF;
    END IF;
    RETURN (WITH RECURSIVE tree (run_id) AS (
            SELECT of_run UNION SELECT c.run_id FROM tree JOIN coordination.run_chain c ON c.origin_run_id = tree.run_id AND c.kind <> 'detached')
        SELECT concat_ws(' ', coalesce(sum(own * usd), 0), coalesce(sum(own * tokens), 0), coalesce(sum(own), 0), coalesce(sum(own * unknown), 0), coalesce(sum(own * estimated), 0),
            coalesce(sum(usd), 0), coalesce(sum(tokens), 0), count(*), coalesce(sum(unknown), 0), coalesce(sum(estimated), 0))
        FROM tree CROSS JOIN LATERAL (SELECT (s.run_id = of_run)::int AS own, coalesce(s.usd, s.charged_usd) AS usd, coalesce(s.tokens, s.charged_tokens) AS tokens,
                (coalesce(s.usd, s.charged_usd) IS NULL)::int AS unknown, (s.usd IS NULL AND s.charged_usd IS NOT NULL)::int AS estimated
            FROM coordination.spend s WHERE s.run_id = tree.run_id AND s.state = 'ended' OFFSET 0) AS calls);
END $$;
