--- Makes the SECURITY DEFINER functions of runs check their caller, and lets a team's step send messages to its run and
--- the runs above it. record_read starts with record_check.
-- Whether the host has dispatched a step or compensation of the run, or of a run below it, to one of the agent types.
-- It reads the history, which only hosts write and which outlasts the step: the step's result may overtake its message.
CREATE FUNCTION coordination.works_for_run(of_run uuid, agent_types text[]) RETURNS boolean LANGUAGE plpgsql STABLE SET jit = off AS $$
BEGIN
    RETURN EXISTS (
        WITH RECURSIVE tree (run_id) AS (SELECT of_run UNION SELECT c.run_id FROM tree JOIN coordination.run_child c ON c.parent_run_id = tree.run_id)
        SELECT FROM tree CROSS JOIN LATERAL (
            SELECT FROM coordination.run r, json_array_elements(r.plan::json -> 'steps') AS s(step),
                LATERAL (VALUES ('step-dispatched', s.step ->> 'agentType'), ('step-compensating', s.step -> 'compensation' ->> 'agentType')) AS work(type, agent_type)
            WHERE r.run_id = tree.run_id AND work.agent_type = ANY (agent_types)
                AND EXISTS (SELECT FROM coordination.run_history h WHERE h.run_id = r.run_id AND h.step_id = s.step ->> 'id' AND h.type = work.type)
            LIMIT 1) AS dispatched);
END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('UPDATE', 'step_claim');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.fencing_token'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('SELECT', 'shared_record', 'coord_v1_records');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.record_check'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('INSERT', 'shared_record');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.record_put'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('INSERT', 'run_message');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.message_send'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('UPDATE', 'run_message');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.message_next'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('UPDATE', 'run_message');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.message_take'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    replace(prosrc, $s$RETURN TRUE;$s$, $s$PERFORM coordination.require_right(privilege, 'feed_event'); RETURN TRUE;$s$))
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.feed_caller_is_team'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    replace(prosrc, $s$as_team || chr(10)) > 0$s$, $s$as_team || chr(10)) > 0 OR coordination.works_for_run(of_run, string_to_array(t.agents || ',' || t.voters, ','))$s$))
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.message_send'::regproc); END $$;
