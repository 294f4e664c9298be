--- Returns the value that a run has last shown under a name. Whoever may read the run's feed may read it.
CREATE FUNCTION coordination.run_state(p_run uuid, p_name text) RETURNS bytea
    LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off AS $$
DECLARE
    p_is_team boolean := coordination.feed_caller_is_team('SELECT');
    p_watched uuid;
BEGIN
    SELECT r.run_id INTO p_watched FROM coordination.run r
    WHERE (NOT p_is_team OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0) AND r.run_id = COALESCE(
        (SELECT own.run_id FROM coordination.run own WHERE own.run_id = p_run),
        (SELECT j.joined_run_id FROM coordination.run_join j WHERE j.run_id = p_run));
    RETURN (
        SELECT e.result FROM coordination.effect_journal e
        WHERE e.run_id = p_watched AND e.kind = 'decision' AND e.effect_key IS NULL AND e.tool = 'shown:' || p_name AND e.result IS NOT NULL
        ORDER BY e.seq DESC LIMIT 1);
END $$;
