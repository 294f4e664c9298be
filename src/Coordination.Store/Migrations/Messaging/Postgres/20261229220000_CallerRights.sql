--- Makes the SECURITY DEFINER functions of large values, budgets and backends check their caller. Editing a function's
--- body keeps its signature, settings and grants, and locks no table. A worker's role needs no grant on the tables of
--- budgets and backends. Clients read a run and its cost in one statement, so a role that may read only runs gets null
--- instead of an error.
-- Whether the caller is a team of this installation, or has the privilege on one of the relations, as its login or as the role that it has set.
-- The calling function must still confine a team to its own rows.
CREATE FUNCTION coordination.has_right(privilege text, VARIADIC relations text[]) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
DECLARE
    relation text;
BEGIN
    IF left(CAST(SESSION_USER AS text), 5) = 'team-' THEN
        -- The collation lets the lookup use the primary key where the calling function has turned sequential scans off.
        IF EXISTS (SELECT FROM coordination.team t WHERE t.name = substr(SESSION_USER, 6) COLLATE "default") THEN
            RETURN TRUE;
        END IF;
    END IF;
    FOREACH relation IN ARRAY relations LOOP
        IF has_table_privilege(SESSION_USER, to_regclass('coordination.' || relation), privilege)
            OR has_table_privilege(NULLIF(current_setting('role'), 'none'), to_regclass('coordination.' || relation), privilege) THEN
            RETURN TRUE;
        END IF;
    END LOOP;
    RETURN FALSE;
END $$;

CREATE FUNCTION coordination.require_right(privilege text, VARIADIC relations text[]) RETURNS void LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF NOT coordination.has_right(privilege, VARIADIC relations) THEN
        RAISE insufficient_privilege USING MESSAGE = 'permission denied for table ' || relations[1],
            HINT = format('Role %I needs %s on coordination.%I.', SESSION_USER, privilege, relations[1]);
    END IF;
END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('SELECT', 'stored_body');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.read_body'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('INSERT', 'stored_body');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.store_body'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('SELECT', 'model_price', 'step_claim');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.model_prices'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('SELECT', 'budget', 'step_claim');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.budget_coverage'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('SELECT', 'step_claim');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.budgets_of_claim'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('SELECT', 'step_claim');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.budget_left'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('UPDATE', 'step_claim');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.charge'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('SELECT', 'backend_state', 'step_claim');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.backend_read'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('UPDATE', 'backend_state', 'step_claim');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.backend_write'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('SELECT', 'spend', 'coord_v1_run_costs', 'coord_v1_runs');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.cost_of_run'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    replace(prosrc, $s$ELSIF left($s$, $s$ELSIF NOT coordination.has_right('SELECT', 'spend', 'coord_v1_run_costs') THEN RETURN NULL; ELSIF left($s$))
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.cost_of_run'::regproc); END $$;
