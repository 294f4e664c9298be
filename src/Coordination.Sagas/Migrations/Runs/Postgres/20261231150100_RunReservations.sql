--- Lets a submitter reserve a run's id for its plan, and read the acts that a run has left.
CREATE TABLE coordination.run_reservation (
    run_id uuid NOT NULL, team text NOT NULL, refusals integer NOT NULL, plan_hash text NOT NULL, at timestamptz NOT NULL,
    PRIMARY KEY (run_id, team, refusals));
CREATE INDEX ix_run_reservation_at ON coordination.run_reservation (at);

-- Each rejection or dead letter of a submission frees the id, because later submitters count one more refusal.
CREATE FUNCTION coordination.reserve_run(of_run uuid, of_plan text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off AS $$
DECLARE
    caller text COLLATE "default" := CASE WHEN left(CAST(SESSION_USER AS text), 5) = 'team-' THEN CAST(SESSION_USER AS text) ELSE '' END;
    refused integer;
BEGIN
    PERFORM coordination.require_right('INSERT', 'outbox');
    refused := (SELECT count(*) FROM coordination.run_rejection j
            WHERE j.run_id = of_run AND btrim(COALESCE(j.watched_by, ''), chr(10)) = caller)
        + (SELECT count(*) FROM coordination.dead_letter d
            WHERE d.group_id = of_run AND d.message_type LIKE 'run.submit.%' AND d.endpoint NOT LIKE 'agent-%');
    INSERT INTO coordination.run_reservation (run_id, team, refusals, plan_hash, at)
    VALUES (of_run, caller, refused, left(of_plan, 64), clock_timestamp()) ON CONFLICT DO NOTHING;
    IF NOT FOUND AND EXISTS (SELECT FROM coordination.run_reservation r
        WHERE r.run_id = of_run AND r.team = caller AND r.refusals = refused AND r.plan_hash <> of_plan) THEN
        RAISE EXCEPTION 'run_reservation: the id is reserved for another plan';
    END IF;
END $$;

CREATE FUNCTION coordination.standing_acts(of_run uuid) RETURNS TABLE (run_id uuid, step_id text, tool text, status text)
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off AS $$
DECLARE
    tree uuid[];
BEGIN
    PERFORM coordination.require_right('SELECT', 'own_run');
    IF NOT EXISTS (SELECT FROM coordination.run r WHERE r.run_id = of_run
        AND (left(CAST(SESSION_USER AS text), 5) <> 'team-' OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0)) THEN
        RETURN;
    END IF;
    tree := ARRAY(WITH RECURSIVE below (id) AS (
        SELECT of_run UNION SELECT c.run_id FROM below JOIN coordination.run_child c ON c.parent_run_id = below.id) SELECT id FROM below);
    -- A host that only orchestrates runs need not have the workers' tables.
    IF to_regclass('coordination.effect') IS NOT NULL THEN
        RETURN QUERY SELECT e.run_id, e.step_id::text, e.tool, e.status::text FROM coordination.effect e
        WHERE e.run_id = ANY (tree) AND NOT e.compensating AND e.class <> 'pure' AND e.status NOT IN ('failed', 'retryable', 'notdone')
            AND NOT EXISTS (SELECT FROM coordination.run_history h WHERE h.run_id = e.run_id AND h.step_id = e.step_id AND h.type = 'step-compensated')
        ORDER BY e.created_at, e.effect_key LIMIT 101;
    END IF;
    RETURN QUERY SELECT c.run_id, NULL::text, NULL::text, NULL::text FROM coordination.run_chain c
    WHERE c.origin_run_id = ANY (tree) AND c.kind = 'detached' ORDER BY c.at LIMIT 101;
END $$;
