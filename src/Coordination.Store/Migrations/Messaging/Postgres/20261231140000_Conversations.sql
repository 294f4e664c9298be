--- Adds conversations and their turns. Teams reach them only through functions.
CREATE TABLE coordination.conversation (
    id uuid NOT NULL PRIMARY KEY, tenant text NOT NULL, team text NOT NULL, agent_type text NOT NULL, key text NOT NULL,
    last_turn integer NOT NULL DEFAULT 0, settled_turn integer NOT NULL DEFAULT 0,
    history_from integer NOT NULL DEFAULT 0, history_bytes integer NOT NULL DEFAULT 0, state text, state_turn integer NOT NULL DEFAULT 0,
    labels text NOT NULL DEFAULT '[]', created_at timestamptz NOT NULL, active_at timestamptz NOT NULL);
CREATE UNIQUE INDEX ix_conversation_key ON coordination.conversation (tenant, team, agent_type, key);
CREATE INDEX ix_conversation_active_at ON coordination.conversation (active_at);

CREATE TABLE coordination.conversation_turn (
    conversation_id uuid NOT NULL, number integer NOT NULL, run_id uuid NOT NULL, message_id text NOT NULL,
    status text NOT NULL DEFAULT 'open', admitted boolean NOT NULL DEFAULT FALSE, sent_at timestamptz NOT NULL, ended_at timestamptz,
    attempt integer, replaces boolean NOT NULL DEFAULT FALSE, added text, state text, input text NOT NULL, reply text,
    PRIMARY KEY (conversation_id, number));
CREATE UNIQUE INDEX ix_conversation_turn_run_id ON coordination.conversation_turn (run_id);
CREATE UNIQUE INDEX ix_conversation_turn_message_id ON coordination.conversation_turn (message_id, conversation_id);
CREATE INDEX ix_conversation_turn_open ON coordination.conversation_turn (conversation_id, number) WHERE status = 'open';

-- The owner of the caller's conversations: a team's login, or '' for any other role. Null for a team of another tenant.
CREATE FUNCTION coordination.conversation_owner(of_tenant text) RETURNS text LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF left(CAST(SESSION_USER AS text), 5) <> 'team-' THEN
        RETURN '';
    END IF;
    RETURN (SELECT 'team-' || t.name FROM coordination.team t WHERE t.name = substr(SESSION_USER, 6) AND t.tenant = of_tenant);
END $$;

-- The conversation whose current turn this is, if the host has dispatched the attempt to an agent type of the caller.
CREATE FUNCTION coordination.conversation_of_attempt(of_run uuid, of_step text, of_attempt integer)
RETURNS SETOF coordination.conversation LANGUAGE plpgsql STABLE ROWS 1 AS $$
DECLARE
    own coordination.conversation;
BEGIN
    SELECT c.* INTO own FROM coordination.conversation_turn t JOIN coordination.conversation c ON c.id = t.conversation_id
    WHERE t.run_id = of_run AND t.admitted AND t.number = c.settled_turn + 1 AND strpos(of_step, '~') = 0;
    IF NOT FOUND THEN
        RETURN;
    ELSIF left(CAST(SESSION_USER AS text), 5) <> 'team-' THEN
        -- A database without teams may lack is_assigned, so the call needs a branch of its own.
        RETURN NEXT own;
    ELSIF coordination.is_assigned(of_run, of_step, of_attempt, FALSE, own.agent_type, own.tenant) THEN
        RETURN NEXT own;
    END IF;
END $$;

CREATE FUNCTION coordination.conversation_send(
    of_tenant text, of_type text, of_key text, of_message text, nonce uuid, new_input text, new_labels text[],
    OUT outcome text, OUT of_conversation uuid, OUT of_run uuid, OUT all_labels text)
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    caller text;
    locked record;
    -- The id is derived, so that a team cannot name another's run as its turn.
    new_run uuid := left(encode(sha256(convert_to('turn ' || nonce, 'UTF8')), 'hex'), 32);
BEGIN
    PERFORM coordination.require_right('INSERT', 'conversation_turn');
    IF (length(of_type) <= 100 AND length(of_key) BETWEEN 1 AND 200 AND length(of_message) BETWEEN 1 AND 200
        AND octet_length(new_input) <= 1048576 AND cardinality(new_labels) <= 8
        AND NOT EXISTS (SELECT FROM unnest(new_labels) AS label WHERE label IS NULL OR length(label) > 265)) IS NOT TRUE THEN
        RAISE invalid_parameter_value USING MESSAGE = 'The key, the message id, the input or a label is missing or too long.';
    END IF;
    caller := coordination.conversation_owner(of_tenant);
    IF caller IS NULL THEN
        outcome := 'other-tenant';
        RETURN;
    END IF;

    -- The row's lock orders the turns. Each later statement sees what was committed before.
    INSERT INTO coordination.conversation AS c (id, tenant, team, agent_type, key, created_at, active_at)
    VALUES (gen_random_uuid(), of_tenant, caller, of_type, of_key, clock_timestamp(), clock_timestamp())
    ON CONFLICT (tenant, team, agent_type, key) DO UPDATE SET last_turn = c.last_turn
    RETURNING c.id, c.last_turn, c.settled_turn, c.labels INTO locked;
    of_conversation := locked.id;
    SELECT CASE WHEN t.input = new_input THEN 'repeat' ELSE 'id-conflict' END, t.run_id INTO outcome, of_run
    FROM coordination.conversation_turn t WHERE t.conversation_id = locked.id AND t.message_id = of_message;
    IF FOUND THEN
        RETURN;
    END IF;

    all_labels := to_json(ARRAY(SELECT json_array_elements_text(locked.labels::json) UNION SELECT unnest(new_labels) ORDER BY 1));
    IF json_array_length(all_labels::json) > 7 THEN
        outcome := 'too-many-labels';
    ELSIF (SELECT count(*) FROM coordination.conversation_turn t
        WHERE t.conversation_id = locked.id AND t.number > locked.settled_turn AND t.status = 'open') >= 100 THEN
        outcome := 'backlog';
    ELSE
        INSERT INTO coordination.conversation_turn (conversation_id, number, run_id, message_id, input, sent_at)
        VALUES (locked.id, locked.last_turn + 1, new_run, of_message, new_input, clock_timestamp());
        UPDATE coordination.conversation SET last_turn = last_turn + 1, labels = all_labels, active_at = clock_timestamp() WHERE id = locked.id;
        outcome := 'stored';
        of_run := new_run;
    END IF;
END $$;

CREATE FUNCTION coordination.conversation_read(
    of_tenant text, of_type text, of_key text, above integer, below integer, most integer, newest boolean)
RETURNS TABLE (conversation_id uuid, number integer, run_id uuid, message_id text, status text, input text, reply text,
    sent_at timestamptz, ended_at timestamptz, settled_turn integer)
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    own record;
BEGIN
    PERFORM coordination.require_right('SELECT', 'conversation_turn');
    SELECT c.id, c.last_turn, c.settled_turn INTO own FROM coordination.conversation c
    WHERE c.tenant = of_tenant AND c.team = coordination.conversation_owner(of_tenant) AND c.agent_type = of_type AND c.key = of_key;
    IF newest THEN
        above := greatest(above, least(below - 1, own.last_turn) - most);
    END IF;
    RETURN QUERY SELECT t.conversation_id, t.number, t.run_id, t.message_id, t.status, t.input, t.reply, t.sent_at, t.ended_at, own.settled_turn
        FROM coordination.conversation_turn t WHERE t.conversation_id = own.id AND t.number > above AND t.number < below
        ORDER BY t.number LIMIT least(most, 1000);
END $$;

-- Returns a null if the conversation existed, and then the runs to cancel.
CREATE FUNCTION coordination.conversation_delete(of_tenant text, of_type text, of_key text) RETURNS TABLE (run_id uuid)
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    deleted uuid;
BEGIN
    PERFORM coordination.require_right('DELETE', 'conversation_turn');
    DELETE FROM coordination.conversation c
    WHERE c.tenant = of_tenant AND c.team = coordination.conversation_owner(of_tenant) AND c.agent_type = of_type AND c.key = of_key
    RETURNING c.id INTO deleted;
    IF FOUND THEN
        RETURN NEXT;
        RETURN QUERY SELECT t.run_id FROM coordination.conversation_turn t WHERE t.conversation_id = deleted AND t.status = 'open' AND t.admitted;
        DELETE FROM coordination.conversation_turn t WHERE t.conversation_id = deleted;
    END IF;
END $$;

-- Returns the parts of the history, and last the turn itself with the state as its content.
CREATE FUNCTION coordination.conversation_load(of_run uuid, of_step text, of_attempt integer)
RETURNS TABLE (number integer, content text, id uuid, key text)
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    c coordination.conversation;
BEGIN
    PERFORM coordination.require_right('SELECT', 'conversation_turn');
    SELECT * INTO c FROM coordination.conversation_of_attempt(of_run, of_step, of_attempt);
    IF FOUND THEN
        RETURN QUERY SELECT t.number, t.added, NULL::uuid, NULL::text FROM coordination.conversation_turn t
            WHERE t.conversation_id = c.id AND t.number BETWEEN c.history_from AND c.settled_turn AND t.added IS NOT NULL ORDER BY t.number;
        RETURN QUERY SELECT c.settled_turn + 1, c.state, c.id, c.key;
    END IF;
END $$;

CREATE FUNCTION coordination.conversation_propose(of_run uuid, of_step text, of_attempt integer, new_part text, if_replaces boolean, new_state text)
RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    kept integer;
BEGIN
    PERFORM coordination.require_right('UPDATE', 'conversation_turn');
    SELECT CASE WHEN if_replaces THEN 0 ELSE c.history_bytes END INTO kept FROM coordination.conversation_of_attempt(of_run, of_step, of_attempt) c;
    IF NOT FOUND THEN
        RETURN;
    ELSIF kept + octet_length(new_part) > 8388608 OR octet_length(new_state) > 32768 THEN
        RAISE invalid_parameter_value USING MESSAGE = 'A conversation can have 8 MB of history and 32 KB of state.';
    END IF;
    UPDATE coordination.conversation_turn t SET attempt = of_attempt, added = new_part, replaces = if_replaces, state = new_state
    WHERE t.run_id = of_run AND t.status = 'open' AND COALESCE(t.attempt, 0) <= of_attempt;
END $$;
