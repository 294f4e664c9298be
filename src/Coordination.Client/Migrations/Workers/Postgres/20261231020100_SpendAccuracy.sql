--- Copies the accuracy of a model call's cost from the detail of its outcome into the ledger.
DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    replace(prosrc, $s$UPDATE coordination.spend SET$s$, $s$UPDATE coordination.spend SET accuracy = CASE WHEN NEW.model IS NULL THEN NULL WHEN NEW.detail LIKE '%The cost is a lower bound.%' THEN 'at-least' WHEN NEW.detail LIKE '%The cost is approximate.%' THEN 'about' END,$s$))
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.record_spend'::regproc); END $$;
