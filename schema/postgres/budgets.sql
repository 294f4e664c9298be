-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.budget (
    id text NOT NULL,
    period text,
    period_start timestamp with time zone,
    period_end timestamp with time zone,
    mode text NOT NULL,
    is_strict boolean NOT NULL,
    limit_usd bigint,
    limit_tokens bigint,
    spent_usd bigint NOT NULL,
    spent_tokens bigint NOT NULL,
    reserved_usd bigint NOT NULL,
    reserved_tokens bigint NOT NULL,
    unknown_calls bigint NOT NULL,
    revision bigint NOT NULL,
    changed_at timestamp with time zone NOT NULL,
    changed_by text NOT NULL,
    tenant text,
    fairness_key text,
    rule text,
    CONSTRAINT budget_pkey PRIMARY KEY (id)
);
CREATE INDEX ix_budget_changed_at ON coordination.budget USING btree (changed_at);
CREATE INDEX ix_budget_of_agents ON coordination.budget USING btree (id) WHERE period IS NOT NULL AND tenant IS NULL;
CREATE INDEX ix_budget_period ON coordination.budget USING btree (id) WHERE period IS NOT NULL;

CREATE TABLE coordination.budget_rule (
    id text NOT NULL,
    prefix text,
    period text NOT NULL,
    mode text NOT NULL,
    is_strict boolean NOT NULL,
    limit_usd bigint,
    limit_tokens bigint,
    changed_at timestamp with time zone NOT NULL,
    changed_by text NOT NULL,
    CONSTRAINT budget_rule_pkey PRIMARY KEY (id)
);

CREATE TABLE coordination.budget_wait (
    run_id uuid NOT NULL,
    step_id text NOT NULL,
    budget_id text NOT NULL,
    revision bigint NOT NULL,
    agent_type text NOT NULL,
    unpriced_model text,
    since timestamp with time zone NOT NULL,
    CONSTRAINT budget_wait_pkey PRIMARY KEY (run_id, step_id, budget_id)
);
CREATE INDEX ix_budget_wait_budget_id ON coordination.budget_wait USING btree (budget_id, since);

CREATE TABLE coordination.model_price (
    model text NOT NULL,
    price text NOT NULL,
    changed_at timestamp with time zone NOT NULL,
    changed_by text NOT NULL,
    CONSTRAINT model_price_pkey PRIMARY KEY (model)
);

CREATE TABLE coordination.run_chain (
    run_id uuid NOT NULL,
    origin_run_id uuid NOT NULL,
    chain_id uuid NOT NULL,
    kind text NOT NULL,
    requester text NOT NULL,
    submitter text,
    streak integer NOT NULL,
    at timestamp with time zone NOT NULL,
    CONSTRAINT run_chain_pkey PRIMARY KEY (run_id)
);
CREATE INDEX ix_run_chain_at ON coordination.run_chain USING btree (at);
CREATE INDEX ix_run_chain_origin_run_id ON coordination.run_chain USING btree (origin_run_id);

CREATE TABLE coordination.run_cost (
    run_id uuid NOT NULL,
    scope text NOT NULL,
    usd bigint NOT NULL,
    tokens bigint NOT NULL,
    calls bigint NOT NULL,
    unknown_calls bigint NOT NULL,
    estimated_calls bigint NOT NULL,
    changed_at timestamp with time zone NOT NULL,
    CONSTRAINT run_cost_pkey PRIMARY KEY (run_id, scope)
);
CREATE INDEX ix_run_cost_changed_at ON coordination.run_cost USING btree (changed_at);

CREATE TABLE coordination.spend (
    id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
    run_id uuid NOT NULL,
    step_id text NOT NULL,
    attempt integer NOT NULL,
    epoch bigint NOT NULL,
    effect_key text NOT NULL,
    at timestamp with time zone NOT NULL,
    state text NOT NULL,
    settled boolean NOT NULL DEFAULT false,
    agent_type text,
    tenant text,
    model text,
    budgets text,
    charged_usd bigint,
    charged_tokens bigint,
    outcome_seq bigint,
    usd bigint,
    tokens bigint,
    accuracy text,
    CONSTRAINT spend_pkey PRIMARY KEY (id)
);
CREATE INDEX ix_spend_at ON coordination.spend USING btree (at);
CREATE INDEX ix_spend_run_id ON coordination.spend USING btree (run_id, outcome_seq);
CREATE INDEX ix_spend_unsettled ON coordination.spend USING btree (id) WHERE NOT settled;

CREATE TABLE coordination.spend_alert (
    id text NOT NULL,
    kind text NOT NULL,
    budget_id text,
    revision bigint,
    run_id uuid,
    agent_type text,
    message text NOT NULL,
    raised_at timestamp with time zone NOT NULL,
    logged boolean NOT NULL,
    CONSTRAINT spend_alert_pkey PRIMARY KEY (id)
);
CREATE INDEX ix_spend_alert_new ON coordination.spend_alert USING btree (id) WHERE NOT logged;
CREATE INDEX ix_spend_alert_raised_at ON coordination.spend_alert USING btree (raised_at);

CREATE TABLE coordination.spend_day (
    day timestamp with time zone NOT NULL,
    tenant text NOT NULL,
    team text NOT NULL,
    agent_type text NOT NULL,
    owner text NOT NULL,
    requester text NOT NULL,
    model text NOT NULL,
    usd bigint NOT NULL,
    tokens bigint NOT NULL,
    calls bigint NOT NULL,
    unknown_calls bigint NOT NULL,
    estimated_calls bigint NOT NULL,
    CONSTRAINT spend_day_pkey PRIMARY KEY (day, tenant, team, agent_type, owner, requester, model)
);
CREATE INDEX ix_spend_day_requester ON coordination.spend_day USING btree (day, tenant, requester);

CREATE OR REPLACE VIEW coordination.coord_v1_run_costs AS
SELECT run_id, scope, usd AS cost_micro_usd, tokens, calls, unknown_calls, estimated_calls, changed_at FROM coordination.run_cost;

CREATE OR REPLACE VIEW coordination.coord_v1_spend AS
SELECT day, tenant, NULLIF(team, '') AS team, agent_type, NULLIF(owner, '') AS owner, NULLIF(requester, '') AS requester, model,
       usd AS cost_micro_usd, tokens, calls, unknown_calls, estimated_calls
FROM coordination.spend_day;

CREATE OR REPLACE VIEW coordination.coord_v1_spend_alerts AS
SELECT a.id, a.kind, a.budget_id, a.run_id, a.agent_type, a.message, a.raised_at,
       CASE WHEN a.budget_id IS NULL THEN a.raised_at > statement_timestamp() - interval '1 day'
            WHEN b.id IS NULL OR b.revision <> a.revision THEN FALSE
            WHEN a.kind = 'budget-held' THEN EXISTS (SELECT 1 FROM coordination.budget_wait w WHERE w.budget_id = b.id)
            WHEN a.kind = 'budget-warning' AND EXISTS (SELECT 1 FROM coordination.spend_alert o
                WHERE o.id IN ('budget-held ' || b.id || ' ' || b.revision, 'budget-exceeded ' || b.id || ' ' || b.revision)) THEN FALSE
            WHEN b.period IS NULL THEN a.raised_at > statement_timestamp() - interval '1 day'
            ELSE b.period_end > clock_timestamp() END AS is_open
FROM coordination.spend_alert a LEFT JOIN coordination.budget b ON b.id = a.budget_id;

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

CREATE OR REPLACE FUNCTION coordination.budget_left(of_claim uuid, of_epoch bigint)
 RETURNS TABLE(usd bigint, tokens bigint)
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$SELECT coordination.require_right('SELECT', 'step_claim');
    SELECT min(b.limit_usd - CASE WHEN b.period_end <= now() THEN 0 ELSE b.spent_usd + open.usd END)::bigint,
           min(b.limit_tokens - CASE WHEN b.period_end <= now() THEN 0 ELSE b.spent_tokens + open.tokens END)::bigint
    FROM coordination.budgets_of_claim(of_claim, of_epoch) c JOIN coordination.budget b ON b.id = ANY (c.ids)
    CROSS JOIN LATERAL (SELECT coalesce(sum(coalesce(s.usd, s.charged_usd)), 0) AS usd, coalesce(sum(coalesce(s.tokens, s.charged_tokens)), 0) AS tokens
        FROM coordination.spend s WHERE NOT s.settled AND s.state <> 'void' AND (b.period IS NULL OR s.at >= b.period_start)
            AND (s.run_id = c.run_id OR b.id = ANY (string_to_array(s.budgets, ' ')))) AS open
$function$;

CREATE OR REPLACE FUNCTION coordination.budgets_of_claim(of_claim uuid, of_epoch bigint)
 RETURNS TABLE(run_id uuid, step_id text, attempt integer, agent_type text, tenant text, ids text[])
 LANGUAGE plpgsql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'on'
AS $function$BEGIN PERFORM coordination.require_right('SELECT', 'step_claim');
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
END ; END$function$;

CREATE OR REPLACE FUNCTION coordination.charge(of_claim uuid, of_epoch bigint, of_key text, of_model text, usd bigint, tokens bigint, most_usd bigint, most_tokens bigint)
 RETURNS TABLE(verdict text, budget_id text, limit_usd bigint, limit_tokens bigint, spent_usd bigint, spent_tokens bigint, period_end timestamp with time zone, unknown_calls bigint)
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET plan_cache_mode TO 'force_generic_plan'
 SET enable_seqscan TO 'off'
AS $function$BEGIN PERFORM coordination.require_right('UPDATE', 'step_claim');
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
        FROM (WITH RECURSIVE tree (id) AS (
            SELECT claim.run_id UNION SELECT c.run_id FROM tree JOIN coordination.run_chain c ON c.origin_run_id = tree.id AND c.kind <> 'detached'),
          ended AS MATERIALIZED (
            SELECT s.* FROM coordination.spend s WHERE NOT s.settled AND s.state = 'ended' AND s.run_id IN (SELECT id FROM tree))
        SELECT a.id, a.mode, a.revision, a.limit_usd, a.limit_tokens, a.period_end, a.unknown_calls + late.unknown_calls AS unknown_calls,
            (a.spent_usd + late.spent_usd)::bigint AS spent_usd, (a.spent_tokens + late.spent_tokens)::bigint AS spent_tokens,
            a.reserved_usd - late.reserved_usd AS reserved_usd, a.reserved_tokens - late.reserved_tokens AS reserved_tokens
        FROM coordination.budget a CROSS JOIN LATERAL (
            SELECT coalesce(sum(coalesce(s.usd, s.charged_usd)), 0) AS spent_usd, coalesce(sum(coalesce(s.tokens, s.charged_tokens)), 0) AS spent_tokens,
                coalesce(sum(least(coalesce(s.charged_usd, 0), s.usd)), 0) AS reserved_usd,
                coalesce(sum(least(coalesce(s.charged_tokens, 0), s.tokens)), 0) AS reserved_tokens,
                count(*) FILTER (WHERE coalesce(s.usd, s.charged_usd) IS NULL OR s.accuracy = 'at-least') AS unknown_calls
            FROM ended s WHERE (a.period IS NULL OR s.at >= a.period_start)
                AND COALESCE(a.id = ANY (string_to_array(s.budgets, ' ')), a.period IS NULL)) AS late
        WHERE a.id = ANY (covering)) AS b) AS judged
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
END ; END$function$;

CREATE OR REPLACE FUNCTION coordination.cost_of_run(of_run uuid)
 RETURNS text
 LANGUAGE plpgsql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET jit TO 'off'
AS $function$BEGIN PERFORM coordination.require_right('SELECT', 'spend', 'coord_v1_run_costs', 'coord_v1_runs');
BEGIN
    IF NOT EXISTS (SELECT FROM coordination.spend WHERE run_id = of_run) AND NOT EXISTS (SELECT FROM coordination.run_chain WHERE origin_run_id = of_run) THEN
        RETURN NULL;
    ELSIF NOT coordination.has_right('SELECT', 'spend', 'coord_v1_run_costs') THEN RETURN NULL; ELSIF left(CAST(SESSION_USER AS text), 5) = 'team-' THEN
        IF NOT EXISTS (SELECT FROM coordination.run r WHERE r.run_id = of_run AND strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0) THEN
            RETURN NULL;
        END IF;
    END IF;
    RETURN (WITH RECURSIVE tree (run_id) AS (
            SELECT of_run UNION SELECT c.run_id FROM tree JOIN coordination.run_chain c ON c.origin_run_id = tree.run_id AND c.kind <> 'detached')
        SELECT concat_ws(' ', coalesce(sum(own * usd), 0), coalesce(sum(own * tokens), 0), coalesce(sum(own), 0), coalesce(sum(own * unknown), 0), coalesce(sum(own * estimated), 0),
            coalesce(sum(usd), 0), coalesce(sum(tokens), 0), count(*), coalesce(sum(unknown), 0), coalesce(sum(estimated), 0))
        FROM tree CROSS JOIN LATERAL (SELECT (s.run_id = of_run)::int AS own, coalesce(s.usd, s.charged_usd) AS usd, coalesce(s.tokens, s.charged_tokens) AS tokens,
                (coalesce(s.usd, s.charged_usd) IS NULL OR s.accuracy IS NOT DISTINCT FROM 'at-least')::int AS unknown, (s.usd IS NULL AND s.charged_usd IS NOT NULL OR s.accuracy IS NOT DISTINCT FROM 'about')::int AS estimated
            FROM coordination.spend s WHERE s.run_id = tree.run_id AND s.state = 'ended' OFFSET 0) AS calls);
END ; END$function$;

CREATE OR REPLACE FUNCTION coordination.model_prices()
 RETURNS TABLE(model text, price text)
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$SELECT coordination.require_right('SELECT', 'model_price', 'step_claim');SELECT model, price FROM coordination.model_price$function$;

CREATE OR REPLACE FUNCTION coordination.record_spend()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
    INSERT INTO coordination.spend (run_id, step_id, attempt, epoch, effect_key, at, state, agent_type, tenant)
    SELECT NEW.run_id, NEW.step_id, NEW.attempt, NEW.epoch, NEW.effect_key, clock_timestamp(), 'begun', c.agent_type, c.tenant
    FROM coordination.step_claim c WHERE c.run_id = NEW.run_id AND c.step_id = NEW.step_id AND c.compensating = NEW.compensating
        AND (NEW.kind = 'intent' OR NEW.model IS NOT NULL OR NEW.cost_micro_usd > 0 OR NEW.input_tokens IS NOT NULL)
        AND NOT EXISTS (SELECT 1 FROM coordination.spend WHERE run_id = NEW.run_id AND outcome_seq IS NULL AND step_id = NEW.step_id AND effect_key = NEW.effect_key AND attempt = NEW.attempt AND epoch = NEW.epoch AND NOT settled) LIMIT 1;
    UPDATE coordination.spend SET accuracy = CASE WHEN NEW.model IS NULL THEN NULL WHEN NEW.detail LIKE '%The cost is a lower bound.%' THEN 'at-least' WHEN NEW.detail LIKE '%The cost is approximate.%' THEN 'about' END,
        state = CASE WHEN NEW.kind = 'intent' THEN 'begun'
                     WHEN NEW.model IS NULL AND NEW.input_tokens IS NULL AND (NEW.cost_micro_usd = 0 OR NEW.code = 'RATE_LIMITED') THEN 'void' ELSE 'ended' END,
        model = substr(COALESCE(NULLIF(NEW.model, ''), model, NEW.tool), 1, 100),
        outcome_seq = CASE WHEN NEW.kind = 'outcome' THEN NEW.seq END,
        usd = CASE WHEN NEW.kind = 'outcome' THEN CASE WHEN NEW.cost_micro_usd > 10000000000 THEN 10000000000 WHEN NEW.cost_micro_usd < 0 THEN 0 ELSE NEW.cost_micro_usd END END,
        tokens = CASE WHEN NEW.kind = 'outcome' THEN CASE WHEN NEW.input_tokens + COALESCE(NEW.output_tokens, 0) > 10000000000 THEN 10000000000 WHEN NEW.input_tokens + COALESCE(NEW.output_tokens, 0) < 0 THEN 0 ELSE NEW.input_tokens + COALESCE(NEW.output_tokens, 0) END END
    WHERE run_id = NEW.run_id AND outcome_seq IS NULL AND step_id = NEW.step_id AND effect_key = NEW.effect_key AND attempt = NEW.attempt AND epoch = NEW.epoch AND NOT settled;
    RETURN NULL;
END $function$;
REVOKE EXECUTE ON FUNCTION coordination.record_spend() FROM PUBLIC;
