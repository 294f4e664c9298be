--- Whether the cost of a call is a lower bound (at-least) or approximate (about). It is null for an exact cost.
ALTER TABLE coordination.spend ADD COLUMN accuracy text;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    replace(prosrc, $s$IS NULL)::int AS unknown$s$, $s$IS NULL OR s.accuracy IS NOT DISTINCT FROM 'at-least')::int AS unknown$s$))
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.cost_of_run'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    replace(prosrc, $s$IS NOT NULL)::int AS estimated$s$, $s$IS NOT NULL OR s.accuracy IS NOT DISTINCT FROM 'about')::int AS estimated$s$))
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.cost_of_run'::regproc); END $$;
