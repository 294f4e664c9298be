--- What a caller has spent today in runs that were erased since. The caller is a digest of its name.
CREATE TABLE coordination.admission_erased_spend (
    day timestamptz NOT NULL, tenant text NOT NULL, caller text NOT NULL, usd bigint NOT NULL, PRIMARY KEY (day, tenant, caller));

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc, replace(prosrc,
    $s$(SELECT sum(d.usd) FROM coordination.spend_day d$s$,
    $s$(SELECT sum(d.usd) FROM (SELECT day, tenant, requester, usd FROM coordination.spend_day
                UNION ALL SELECT e.day, e.tenant, of_requester, e.usd FROM coordination.admission_erased_spend e
                WHERE e.caller = encode(sha256(convert_to(of_requester, 'UTF8')), 'hex')) d$s$))
    FROM pg_proc p WHERE p.oid = 'coordination.admission_take'::regproc); END $$;

-- Runs that a restore has lost after they were cancelled, refused or compensated. Their ids are not accepted again.
CREATE TABLE coordination.refused_run (id uuid PRIMARY KEY, at timestamptz NOT NULL);
CREATE VIEW coordination.retired_run AS
SELECT id FROM coordination.erasure
UNION ALL SELECT r.id FROM coordination.refused_run r WHERE NOT EXISTS (SELECT FROM coordination.erasure e WHERE e.id = r.id);

-- The query of RunAccount. A team reads only the runs that it has submitted, and neither the keys nor the scopes of their effects.
CREATE FUNCTION coordination.run_acts(of_run uuid) RETURNS TABLE (
    run_id uuid, step_id text, tool text, effect_key text, scope text, class text, status text, path text, reverses text, is_cleaned_up boolean)
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off AS $$
DECLARE
    is_team boolean := left(CAST(SESSION_USER AS text), 5) = 'team-';
    ids uuid[];
    paths text[];
    reversed text[];
BEGIN
    PERFORM coordination.require_right('SELECT', 'own_run');
    IF is_team AND NOT EXISTS (SELECT FROM coordination.run r
        WHERE r.run_id = of_run AND strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0) THEN
        RETURN;
    END IF;
    WITH RECURSIVE tree (id, path, reverses) AS (
        SELECT of_run, ''::text, NULL::text
        UNION ALL
        SELECT r.run_id, t.path || t.id || ':' || r.parent_step_id || '/', COALESCE(t.reverses,
            CASE WHEN 'compensation' = ANY (string_to_array(r.budgets, ' ')) AND ('compensation' = ANY (string_to_array(p.budgets, ' '))) IS NOT TRUE
                THEN t.path || t.id || ':' || r.parent_step_id || '/' END)
        FROM tree t JOIN coordination.run_child c ON c.parent_run_id = t.id JOIN coordination.run r ON r.run_id = c.run_id
        LEFT JOIN coordination.run p ON p.run_id = t.id WHERE r.run_id <> of_run)
    SELECT array_agg(t.id), array_agg(t.path), array_agg(t.reverses) INTO ids, paths, reversed FROM tree t;

    RETURN QUERY SELECT c.run_id, NULL::text, NULL::text, NULL::text, NULL::text, NULL::text, NULL::text, ''::text, NULL::text, FALSE
    FROM coordination.run_chain c WHERE c.origin_run_id = ANY (ids) AND c.kind = 'detached' ORDER BY c.at DESC LIMIT 10000;
    -- A host that only orchestrates runs need not have the workers' tables.
    IF to_regclass('coordination.effect') IS NOT NULL THEN
        RETURN QUERY
        SELECT e.run_id, e.step_id::text, e.tool::text, CASE WHEN NOT is_team THEN e.effect_key::text END, CASE WHEN NOT is_team THEN e.scope::text END,
            e.class::text, e.status::text, t.path || t.id || ':' || e.step_id || '/',
            COALESCE(t.reverses, CASE WHEN e.compensating THEN t.path || t.id || ':' || e.step_id || '/' END), 'clean-up-completed' = ANY (h.types)
        FROM unnest(ids, paths, reversed) AS t (id, path, reverses) JOIN coordination.effect e ON e.run_id = t.id AND e.run_id = ANY (ids)
        LEFT JOIN (SELECT x.run_id, x.step_id, array_agg(x.type::text) AS found FROM coordination.run_history x
            WHERE x.run_id = ANY (ids) AND x.type IN ('clean-up-completed', 'step-reversed', 'step-compensated') GROUP BY x.run_id, x.step_id) AS events
            ON events.run_id = e.run_id AND events.step_id = e.step_id
        CROSS JOIN LATERAL (SELECT COALESCE(events.found, '{}') AS types) AS h
        WHERE e.class <> 'pure' AND e.status NOT IN ('failed', 'retryable', 'notdone') AND 'step-reversed' <> ALL (h.types)
            AND ((e.compensating AND t.reverses IS NULL) OR 'step-compensated' <> ALL (h.types))
        ORDER BY t.reverses IS NOT NULL OR e.compensating, e.created_at DESC, e.effect_key DESC LIMIT 10000;
    END IF;
END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc, replace(prosrc,
    $s$THEN 'compensation-failed' END$s$,
    $s$THEN 'compensation-failed'
                    WHEN 'clean-up-started' THEN 'cleaning-up' WHEN 'clean-up-retry' THEN 'clean-up-wait'
                    WHEN 'clean-up-completed' THEN 'cleaned-up' WHEN 'clean-up-failed' THEN 'clean-up-failed' END$s$))
    FROM pg_proc p WHERE p.oid = 'coordination.feed_copy'::regproc); END $$;
