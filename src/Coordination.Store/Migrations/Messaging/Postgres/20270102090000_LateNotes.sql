--- Notes about reversals wait here for the end of the running turn.
ALTER TABLE coordination.conversation ADD COLUMN IF NOT EXISTS late_notes text;
--- commit

-- Frees the ids of a rejected turn for a new one. The turn and its rejection stay, under other ids.
CREATE OR REPLACE FUNCTION coordination.conversation_release(of_tenant text, of_type text, of_key text, of_message text) RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own uuid;
    rejected uuid;
    renamed uuid := gen_random_uuid();
BEGIN
    PERFORM coordination.require_right('INSERT', 'conversation_turn');
    SELECT c.id INTO own FROM coordination.conversation c
    WHERE c.tenant = of_tenant AND c.team = coordination.conversation_owner(of_tenant) AND c.agent_type = of_type AND c.key = of_key FOR UPDATE;
    SELECT t.run_id INTO rejected FROM coordination.conversation_turn t
    WHERE t.conversation_id = own AND t.message_id = of_message AND t.status = 'rejected';
    IF NOT FOUND THEN
        RETURN FALSE;
    END IF;
    UPDATE coordination.conversation_turn t SET run_id = renamed, message_id = left(of_message, 150) || ' (' || renamed || ')' WHERE t.run_id = rejected;
    UPDATE coordination.run_rejection r SET run_id = renamed WHERE r.run_id = rejected;
    RETURN TRUE;
END $$;

-- A charge counts the calls that the step's run and its descendants have ended, although the ledger has not settled them yet.
-- The unused part of an estimate stays reserved until then, or the stored sums could exceed the limit.
DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc, replace(prosrc,
    $s$FROM coordination.budget b WHERE b.id = ANY (covering)) AS judged$s$,
    $s$FROM (WITH RECURSIVE tree (id) AS (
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
        WHERE a.id = ANY (covering)) AS b) AS judged$s$))
    FROM pg_proc p WHERE p.oid = 'coordination.charge'::regproc); END $$;
