--- Makes the SECURITY DEFINER functions behind the teams' policies check their caller.
DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('SELECT', 'run');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.is_assigned'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('SELECT', 'step_claim');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.has_claim'::regproc); END $$;
