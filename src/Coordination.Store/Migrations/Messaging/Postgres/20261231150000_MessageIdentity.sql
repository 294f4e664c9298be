--- Keeps the identity of a message beyond its conversation, and the submission of a turn until a host has accepted it.
ALTER TABLE coordination.conversation_turn ADD COLUMN submission text, ADD COLUMN resend_at timestamptz;

CREATE TABLE coordination.conversation_tombstone (
    run_id uuid NOT NULL PRIMARY KEY, first_run_id uuid NOT NULL, message uuid NOT NULL, input_hash text NOT NULL, ended_at timestamptz NOT NULL);
CREATE INDEX ix_conversation_tombstone_first_run_id ON coordination.conversation_tombstone (first_run_id);
CREATE INDEX ix_conversation_tombstone_message ON coordination.conversation_tombstone (message);
CREATE INDEX ix_conversation_tombstone_ended_at ON coordination.conversation_tombstone (ended_at);

CREATE FUNCTION coordination.conversation_digest(VARIADIC parts text[]) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT encode(sha256(convert_to(array_to_string(parts, chr(10)), 'UTF8')), 'hex')
$$;

-- A trigger also covers the deletions and erasures of earlier releases, which all delete the conversation before its turns.
CREATE FUNCTION coordination.conversation_leave_tombstones() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    INSERT INTO coordination.conversation_tombstone (run_id, first_run_id, message, input_hash, ended_at)
    SELECT t.run_id, first_value(t.run_id) OVER (ORDER BY t.number),
        left(coordination.conversation_digest('message', OLD.tenant, OLD.team, OLD.agent_type, OLD.key, t.message_id), 32)::uuid,
        coordination.conversation_digest(t.input), COALESCE(t.ended_at, clock_timestamp())
    FROM coordination.conversation_turn t WHERE t.conversation_id = OLD.id
    ON CONFLICT DO NOTHING;
    -- A submission that is lost would never be rejected, and its caller would wait in vain.
    IF to_regclass('coordination.run_rejection') IS NOT NULL THEN
        INSERT INTO coordination.run_rejection (message_id, run_id, tenant, at, reason, problems, watched_by)
        SELECT gen_random_uuid(), t.run_id, OLD.tenant, clock_timestamp(), 'ADMISSION_DENIED',
            '[{"code":"ADMISSION_DENIED","path":"runId","message":"The conversation was deleted before the turn had started."}]',
            chr(10) || NULLIF(OLD.team, '') || chr(10)
        FROM coordination.conversation_turn t WHERE t.conversation_id = OLD.id AND t.status = 'open' AND NOT t.admitted;
    END IF;
    RETURN NULL;
END $$;
REVOKE EXECUTE ON FUNCTION coordination.conversation_leave_tombstones() FROM PUBLIC;
CREATE TRIGGER conversation_tombstones AFTER DELETE ON coordination.conversation
    FOR EACH ROW EXECUTE FUNCTION coordination.conversation_leave_tombstones();

-- The first hash identifies the input. The others stand for the same input as an earlier type has written it.
CREATE FUNCTION coordination.conversation_append(
    of_tenant text, of_type text, of_key text, of_message text, new_input text, input_hashes text[], new_labels text[], new_submission text, new_run uuid,
    OUT outcome text, OUT of_conversation uuid, OUT of_run uuid, OUT all_labels text)
LANGUAGE plpgsql AS $$
DECLARE
    caller text;
    digest uuid;
    locked record;
BEGIN
    IF (length(of_type) <= 100 AND length(of_key) BETWEEN 1 AND 200 AND length(of_message) BETWEEN 1 AND 200
        AND octet_length(new_input) <= 1048576 AND COALESCE(octet_length(new_submission), 0) <= 1048576
        AND length(input_hashes[1]) = 64 AND cardinality(input_hashes) <= 32 AND cardinality(new_labels) <= 8
        AND NOT EXISTS (SELECT FROM unnest(new_labels) AS label WHERE label IS NULL OR length(label) > 265)) IS NOT TRUE THEN
        RAISE invalid_parameter_value USING MESSAGE = 'The key, the message id, the input or a label is missing or too long.';
    END IF;
    caller := coordination.conversation_owner(of_tenant);
    IF caller IS NULL THEN
        outcome := 'other-tenant';
        RETURN;
    END IF;

    -- The run's id is derived from the caller, so that a team cannot name another's run as its turn.
    digest := left(coordination.conversation_digest('message', of_tenant, caller, of_type, of_key, of_message), 32);
    new_run := COALESCE(new_run, left(coordination.conversation_digest('turn', digest::text, input_hashes[1]), 32)::uuid);

    -- The row's lock orders the turns. Each later statement sees what was committed before.
    INSERT INTO coordination.conversation AS c (id, tenant, team, agent_type, key, created_at, active_at)
    VALUES (gen_random_uuid(), of_tenant, caller, of_type, of_key, clock_timestamp(), clock_timestamp())
    ON CONFLICT (tenant, team, agent_type, key) DO UPDATE SET last_turn = c.last_turn
    RETURNING c.id, c.last_turn, c.settled_turn, c.labels INTO locked;
    of_conversation := locked.id;
    all_labels := locked.labels;
    SELECT t.run_id, CASE
            WHEN (t.run_id = new_run OR coordination.conversation_digest(t.input) = ANY (input_hashes)) IS NOT TRUE THEN 'id-conflict'
            WHEN t.status = 'open' AND NOT t.admitted THEN 'unaccepted' ELSE 'repeat' END INTO of_run, outcome
    FROM coordination.conversation_turn t WHERE t.conversation_id = locked.id AND t.message_id = of_message;
    IF FOUND THEN
        RETURN;
    END IF;

    -- An erasure replaces the tombstones, so they are read first.
    SELECT d.run_id INTO of_run FROM coordination.conversation_tombstone d
    WHERE d.message = digest AND (d.run_id = new_run OR d.input_hash = ANY (input_hashes)) LIMIT 1;
    all_labels := to_json(ARRAY(SELECT json_array_elements_text(locked.labels::json) UNION SELECT unnest(new_labels) ORDER BY 1));
    IF EXISTS (SELECT FROM coordination.erasure e WHERE e.id IN (digest, new_run, of_run)) THEN
        outcome := 'erased';
    ELSIF of_run IS NOT NULL THEN
        outcome := CASE WHEN EXISTS (SELECT FROM coordination.run r WHERE r.run_id = of_run) THEN 'repeat' ELSE 'deleted' END;
    ELSIF json_array_length(all_labels::json) > 7 THEN
        outcome := 'too-many-labels';
    ELSIF (SELECT count(*) FROM coordination.conversation_turn t
        WHERE t.conversation_id = locked.id AND t.number > locked.settled_turn AND t.status = 'open') >= 100 THEN
        outcome := 'backlog';
    ELSE
        INSERT INTO coordination.conversation_turn (conversation_id, number, run_id, message_id, input, submission, sent_at)
        VALUES (locked.id, locked.last_turn + 1, new_run, of_message, new_input, new_submission, clock_timestamp());
        UPDATE coordination.conversation SET last_turn = last_turn + 1, labels = all_labels, active_at = clock_timestamp() WHERE id = locked.id;
        outcome := 'stored';
        of_run := new_run;
    END IF;
END $$;

CREATE FUNCTION coordination.conversation_submit(
    of_tenant text, of_type text, of_key text, of_message text, new_input text, input_hashes text[], new_labels text[], new_submission text,
    OUT outcome text, OUT of_conversation uuid, OUT of_run uuid, OUT all_labels text)
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    PERFORM coordination.require_right('INSERT', 'conversation_turn');
    SELECT * INTO outcome, of_conversation, of_run, all_labels
    FROM coordination.conversation_append(of_tenant, of_type, of_key, of_message, new_input, input_hashes, new_labels, new_submission, NULL);
END $$;

-- Clients of release 0.4 derive the run's id from a nonce.
CREATE OR REPLACE FUNCTION coordination.conversation_send(
    of_tenant text, of_type text, of_key text, of_message text, nonce uuid, new_input text, new_labels text[],
    OUT outcome text, OUT of_conversation uuid, OUT of_run uuid, OUT all_labels text)
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    PERFORM coordination.require_right('INSERT', 'conversation_turn');
    SELECT replace(a.outcome, 'unaccepted', 'repeat'), a.of_conversation, a.of_run, a.all_labels INTO outcome, of_conversation, of_run, all_labels
    FROM coordination.conversation_append(of_tenant, of_type, of_key, of_message, new_input, ARRAY[coordination.conversation_digest(new_input)],
        new_labels, NULL, left(coordination.conversation_digest('turn ' || nonce), 32)::uuid) AS a;
END $$;

-- An id that was erased after a restored backup has no known tenant.
CREATE OR REPLACE FUNCTION coordination.erasure_time(of_id uuid) RETURNS timestamp with time zone
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off AS $$
BEGIN
    PERFORM coordination.require_right('SELECT', 'erasure', 'own_run', 'step_claim', 'feed_event', 'dead_letter');
    RETURN (SELECT e.erased_at FROM coordination.erasure e WHERE e.id = of_id AND (left(CAST(SESSION_USER AS text), 5) <> 'team-'
        OR e.tenant = 'unknown' OR e.tenant = (SELECT t.tenant FROM coordination.team t WHERE t.name = substr(SESSION_USER, 6) COLLATE "default")));
END $$;
