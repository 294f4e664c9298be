--- A worker refuses a turn before its model call if the history has more than 8 MB. A turn that has already been paid for may exceed that.
CREATE OR REPLACE FUNCTION coordination.conversation_propose(of_run uuid, of_step text, of_attempt integer, new_part text, if_replaces boolean, new_state text)
RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    kept integer;
BEGIN
    PERFORM coordination.require_right('UPDATE', 'conversation_turn');
    SELECT CASE WHEN if_replaces THEN 0 ELSE c.history_bytes END INTO kept FROM coordination.conversation_of_attempt(of_run, of_step, of_attempt) c;
    IF NOT FOUND THEN
        RETURN;
    ELSIF kept + octet_length(new_part) > 33554432 OR octet_length(new_state) > 32768 THEN
        RAISE invalid_parameter_value USING MESSAGE = 'A conversation can store 32 MB of history and 32 KB of state.';
    END IF;
    UPDATE coordination.conversation_turn t SET attempt = of_attempt, added = new_part, replaces = if_replaces, state = new_state
    WHERE t.run_id = of_run AND t.status = 'open' AND COALESCE(t.attempt, 0) <= of_attempt;
END $$;
