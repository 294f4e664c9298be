--- The query of RunAccount. A team reads only the runs that it has submitted. It gets neither scopes nor the names of records, and in place of each
--- key a stand-in, by which it finds the undo of an effect. Records and running child runs reverse '', so that earlier releases ignore their rows.
CREATE OR REPLACE FUNCTION coordination.run_acts(of_run uuid) RETURNS TABLE (
    run_id uuid, step_id text, tool text, effect_key text, scope text, class text, status text, path text, reverses text, is_cleaned_up boolean)
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off AS $$
DECLARE
    is_team boolean := left(CAST(SESSION_USER AS text), 5) = 'team-';
    ids uuid[];
    paths text[];
    reversed text[];
    undoing text[] := '{}';
    salt text := gen_random_uuid();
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
    RETURN QUERY SELECT r.run_id, NULL::text, NULL::text, NULL::text, NULL::text, 'running'::text, NULL::text, t.path, ''::text, FALSE
    FROM unnest(ids, paths) AS t (id, path) JOIN coordination.run r ON r.run_id = t.id AND r.run_id = ANY (ids)
    WHERE r.run_id <> of_run AND r.ended_at IS NULL ORDER BY r.accepted_at DESC LIMIT 10000;
    -- A host that only orchestrates runs need not have the workers' tables.
    IF to_regclass('coordination.effect') IS NOT NULL THEN
        undoing := ARRAY(SELECT DISTINCT j.run_id || j.step_id FROM coordination.effect_journal j WHERE j.run_id = ANY (ids) AND j.tool = 'undoes');
        RETURN QUERY
        SELECT e.run_id, e.step_id::text, e.tool::text,
            CASE WHEN is_team THEN encode(sha256(convert_to(salt || e.effect_key, 'UTF8')), 'hex') ELSE e.effect_key::text END,
            CASE WHEN NOT is_team THEN e.scope::text WHEN e.compensating AND e.tool LIKE 'undo-%' AND e.scope LIKE 'key="%"'
                THEN 'key="' || encode(sha256(convert_to(salt || split_part(e.scope, '"', 2), 'UTF8')), 'hex') || '"' END,
            e.class::text, e.status::text, t.path || t.id || ':' || e.step_id || '/',
            COALESCE(t.reverses, CASE WHEN e.compensating THEN t.path || t.id || ':' || e.step_id || '/' END),
            'clean-up-completed' = ANY (h.types) AND NOT h.has_undos
        FROM unnest(ids, paths, reversed) AS t (id, path, reverses) JOIN coordination.effect e ON e.run_id = t.id AND e.run_id = ANY (ids)
        LEFT JOIN (SELECT x.run_id, x.step_id, array_agg(x.type::text) AS found FROM coordination.run_history x
            WHERE x.run_id = ANY (ids) AND x.type IN ('clean-up-completed', 'step-reversed', 'step-compensated') GROUP BY x.run_id, x.step_id) AS events
            ON events.run_id = e.run_id AND events.step_id = e.step_id
        CROSS JOIN LATERAL (SELECT COALESCE(events.found, '{}') AS types, e.run_id || e.step_id = ANY (undoing) AS has_undos) AS h
        WHERE e.class <> 'pure' AND e.status NOT IN ('failed', 'retryable', 'notdone') AND 'step-reversed' <> ALL (h.types)
            AND ((e.compensating AND t.reverses IS NULL) OR h.has_undos OR 'step-compensated' <> ALL (h.types))
        ORDER BY t.reverses IS NOT NULL OR e.compensating, e.created_at DESC, e.effect_key DESC LIMIT 10000;
    END IF;
    RETURN QUERY SELECT w.run_id, w.step_id::text, NULL::text, NULL::text, CASE WHEN NOT is_team THEN CAST(w.data AS json) ->> 'record' END,
        'record'::text, NULL::text, t.path || t.id || ':' || w.step_id || '/', ''::text, FALSE
    FROM unnest(ids, paths, reversed) AS t (id, path, reverses) JOIN coordination.run_history w ON w.run_id = t.id AND w.run_id = ANY (ids)
    WHERE w.type = 'record-written' AND t.reverses IS NULL
        AND EXISTS (SELECT FROM coordination.run_history x
            WHERE x.run_id = w.run_id AND x.step_id = w.step_id AND x.type = 'step-completed' AND x.attempt = w.attempt)
        AND NOT EXISTS (SELECT FROM coordination.run_history x WHERE x.run_id = w.run_id AND x.step_id = w.step_id
            AND (x.type = 'step-reversed' OR (x.type = 'step-compensated' AND w.run_id || w.step_id <> ALL (undoing))))
    ORDER BY w.at DESC, w.seq DESC LIMIT 10000;
END $$;
