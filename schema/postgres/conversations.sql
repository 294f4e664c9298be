-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.conversation (
    id uuid NOT NULL,
    tenant text NOT NULL,
    team text NOT NULL,
    agent_type text NOT NULL,
    key text NOT NULL,
    last_turn integer NOT NULL DEFAULT 0,
    settled_turn integer NOT NULL DEFAULT 0,
    history_from integer NOT NULL DEFAULT 0,
    history_bytes integer NOT NULL DEFAULT 0,
    state text,
    state_turn integer NOT NULL DEFAULT 0,
    labels text NOT NULL DEFAULT '[]'::text,
    created_at timestamp with time zone NOT NULL,
    active_at timestamp with time zone NOT NULL,
    budget text,
    late_notes text,
    keeps_messages boolean NOT NULL DEFAULT false,
    CONSTRAINT conversation_pkey PRIMARY KEY (id)
);
CREATE INDEX ix_conversation_active_at ON coordination.conversation USING btree (active_at);
CREATE INDEX ix_conversation_caller ON coordination.conversation USING btree (substr(key, 1, 16));
CREATE UNIQUE INDEX ix_conversation_key ON coordination.conversation USING btree (tenant, team, agent_type, key);
CREATE TRIGGER conversation_tombstones AFTER DELETE ON coordination.conversation FOR EACH ROW EXECUTE FUNCTION coordination.conversation_leave_tombstones();

CREATE TABLE coordination.conversation_tombstone (
    run_id uuid NOT NULL,
    first_run_id uuid NOT NULL,
    message uuid NOT NULL,
    input_hash text NOT NULL,
    ended_at timestamp with time zone NOT NULL,
    key_digest uuid,
    CONSTRAINT conversation_tombstone_pkey PRIMARY KEY (run_id)
);
CREATE INDEX ix_conversation_tombstone_ended_at ON coordination.conversation_tombstone USING btree (ended_at);
CREATE INDEX ix_conversation_tombstone_first_run_id ON coordination.conversation_tombstone USING btree (first_run_id);
CREATE INDEX ix_conversation_tombstone_key_digest ON coordination.conversation_tombstone USING btree (key_digest);
CREATE INDEX ix_conversation_tombstone_message ON coordination.conversation_tombstone USING btree (message);

CREATE TABLE coordination.conversation_turn (
    conversation_id uuid NOT NULL,
    number integer NOT NULL,
    run_id uuid NOT NULL,
    message_id text NOT NULL,
    status text NOT NULL DEFAULT 'open'::text,
    admitted boolean NOT NULL DEFAULT false,
    sent_at timestamp with time zone NOT NULL,
    ended_at timestamp with time zone,
    attempt integer,
    replaces boolean NOT NULL DEFAULT false,
    added text,
    state text,
    input text NOT NULL,
    reply text,
    submission text,
    resend_at timestamp with time zone,
    interrupted boolean NOT NULL DEFAULT false,
    answers text,
    prior_state text,
    dropped boolean NOT NULL DEFAULT false,
    replaced text,
    CONSTRAINT conversation_turn_pkey PRIMARY KEY (conversation_id, number)
);
CREATE UNIQUE INDEX ix_conversation_turn_message_id ON coordination.conversation_turn USING btree (message_id, conversation_id);
CREATE INDEX ix_conversation_turn_open ON coordination.conversation_turn USING btree (conversation_id, number) WHERE status = 'open'::text;
CREATE UNIQUE INDEX ix_conversation_turn_run_id ON coordination.conversation_turn USING btree (run_id);

CREATE OR REPLACE FUNCTION coordination.conversation_append(of_tenant text, of_type text, of_key text, of_message text, new_input text, input_hashes text[], new_labels text[], new_submission text, new_run uuid, OUT outcome text, OUT of_conversation uuid, OUT of_run uuid, OUT all_labels text)
 RETURNS record
 LANGUAGE plpgsql
AS $function$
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
END $function$;

CREATE OR REPLACE FUNCTION coordination.conversation_delete(of_tenant text, of_type text, of_key text)
 RETURNS TABLE(run_id uuid)
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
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
END $function$;

CREATE OR REPLACE FUNCTION coordination.conversation_digest(VARIADIC parts text[])
 RETURNS text
 LANGUAGE sql
 STABLE
AS $function$
    SELECT encode(sha256(convert_to(array_to_string(parts, chr(10)), 'UTF8')), 'hex')
$function$;

CREATE OR REPLACE FUNCTION coordination.conversation_leave_tombstones()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
    INSERT INTO coordination.conversation_tombstone (run_id, first_run_id, message, input_hash, ended_at, key_digest)
    SELECT t.run_id, first_value(t.run_id) OVER (ORDER BY t.number),
        left(coordination.conversation_digest('message', OLD.tenant, OLD.team, OLD.agent_type, OLD.key, t.message_id), 32)::uuid,
        coordination.conversation_digest(t.input), COALESCE(t.ended_at, clock_timestamp()),
        left(coordination.conversation_digest('key', OLD.agent_type, OLD.key), 32)::uuid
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
    IF OLD.budget IS NOT NULL THEN
        DELETE FROM coordination.budget b WHERE b.id = 'conversation:' || OLD.id;
    END IF;
    RETURN NULL;
END $function$;
REVOKE EXECUTE ON FUNCTION coordination.conversation_leave_tombstones() FROM PUBLIC;

CREATE OR REPLACE FUNCTION coordination.conversation_load(of_run uuid, of_step text, of_attempt integer)
 RETURNS TABLE(number integer, content text, id uuid, key text)
 LANGUAGE plpgsql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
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
END $function$;

CREATE OR REPLACE FUNCTION coordination.conversation_of_attempt(of_run uuid, of_step text, of_attempt integer)
 RETURNS SETOF coordination.conversation
 LANGUAGE plpgsql
 STABLE ROWS 1
AS $function$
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
END $function$;

CREATE OR REPLACE FUNCTION coordination.conversation_owner(of_tenant text)
 RETURNS text
 LANGUAGE plpgsql
 STABLE
AS $function$
BEGIN
    IF left(CAST(SESSION_USER AS text), 5) <> 'team-' THEN
        RETURN '';
    END IF;
    RETURN (SELECT 'team-' || t.name FROM coordination.team t WHERE t.name = substr(SESSION_USER, 6) AND t.tenant = of_tenant);
END $function$;

CREATE OR REPLACE FUNCTION coordination.conversation_propose(of_run uuid, of_step text, of_attempt integer, new_part text, if_replaces boolean, new_state text)
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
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
END $function$;

CREATE OR REPLACE FUNCTION coordination.conversation_read(of_tenant text, of_type text, of_key text, above integer, below integer, most integer, newest boolean)
 RETURNS TABLE(conversation_id uuid, number integer, run_id uuid, message_id text, status text, input text, reply text, sent_at timestamp with time zone, ended_at timestamp with time zone, settled_turn integer)
 LANGUAGE plpgsql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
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
END $function$;

CREATE OR REPLACE FUNCTION coordination.conversation_release(of_tenant text, of_type text, of_key text, of_message text)
 RETURNS boolean
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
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
END $function$;

CREATE OR REPLACE FUNCTION coordination.conversation_send(of_tenant text, of_type text, of_key text, of_message text, nonce uuid, new_input text, new_labels text[], OUT outcome text, OUT of_conversation uuid, OUT of_run uuid, OUT all_labels text)
 RETURNS record
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
    PERFORM coordination.require_right('INSERT', 'conversation_turn');
    SELECT replace(a.outcome, 'unaccepted', 'repeat'), a.of_conversation, a.of_run, a.all_labels INTO outcome, of_conversation, of_run, all_labels
    FROM coordination.conversation_append(of_tenant, of_type, of_key, of_message, new_input, ARRAY[coordination.conversation_digest(new_input)],
        new_labels, NULL, left(coordination.conversation_digest('turn ' || nonce), 32)::uuid) AS a;
END $function$;

CREATE OR REPLACE FUNCTION coordination.conversation_submit(of_tenant text, of_type text, of_key text, of_message text, new_input text, input_hashes text[], new_labels text[], new_submission text, OUT outcome text, OUT of_conversation uuid, OUT of_run uuid, OUT all_labels text)
 RETURNS record
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
    PERFORM coordination.require_right('INSERT', 'conversation_turn');
    SELECT * INTO outcome, of_conversation, of_run, all_labels
    FROM coordination.conversation_append(of_tenant, of_type, of_key, of_message, new_input, input_hashes, new_labels, new_submission, NULL);
END $function$;

CREATE OR REPLACE FUNCTION coordination.conversation_submit_with(of_tenant text, of_type text, of_key text, of_message text, new_input text, input_hashes text[], new_labels text[], new_submission text, when_busy text, budget_usd bigint, budget_tokens bigint, budget_mode text, budget_strict boolean, OUT outcome text, OUT of_conversation uuid, OUT of_run uuid, OUT all_labels text, OUT open_turn integer, OUT to_cancel text)
 RETURNS record
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
    open_run uuid;
    terms text := format('%s/%s/%s/%s', budget_usd, budget_tokens, budget_mode, budget_strict);
BEGIN
    PERFORM coordination.require_right('INSERT', 'conversation_turn');
    IF (when_busy IN ('queue', 'interrupt', 'refuse') AND (budget_mode IS NULL OR (budget_mode IN ('hold', 'fail', 'warn')
        AND budget_strict IS NOT NULL AND least(budget_usd, budget_tokens) >= 1
        AND greatest(budget_usd, budget_tokens) <= 1000000000000000))) IS NOT TRUE THEN
        RAISE invalid_parameter_value USING MESSAGE = 'The choice for a busy conversation or the budget is invalid.';
    END IF;

    BEGIN
        SELECT * INTO outcome, of_conversation, of_run, all_labels
        FROM coordination.conversation_append(of_tenant, of_type, of_key, of_message, new_input, input_hashes, new_labels, new_submission, NULL);
        IF outcome <> 'stored' THEN
            RETURN;
        -- A restore has lost the message after it was accepted, so the open turns may be later ones.
        ELSIF EXISTS (SELECT FROM coordination.conversation_tombstone d WHERE d.message = of_run) THEN
            when_busy := 'queue';
        END IF;
        IF when_busy = 'refuse' THEN
            SELECT t.number, t.run_id INTO open_turn, open_run FROM coordination.conversation_turn t
            WHERE t.conversation_id = of_conversation AND t.status = 'open' AND t.run_id <> of_run ORDER BY t.number LIMIT 1;
            IF FOUND THEN
                RAISE object_in_use;
            END IF;
        END IF;
    EXCEPTION WHEN object_in_use THEN
        -- The turn is rolled back, and the variables keep their values.
        outcome := 'busy';
        of_run := open_run;
        RETURN;
    END;

    IF when_busy = 'interrupt' THEN
        WITH marked AS (
            UPDATE coordination.conversation_turn t SET interrupted = TRUE
            WHERE t.conversation_id = of_conversation AND t.status = 'open' AND NOT t.interrupted AND t.run_id <> of_run RETURNING t.run_id)
        SELECT json_agg(marked.run_id) INTO to_cancel FROM marked;
    END IF;

    IF budget_mode IS NOT NULL THEN
        UPDATE coordination.conversation c SET budget = terms WHERE c.id = of_conversation AND c.budget IS DISTINCT FROM terms;
        IF FOUND THEN
            INSERT INTO coordination.budget AS b (id, mode, is_strict, limit_usd, limit_tokens,
                spent_usd, spent_tokens, reserved_usd, reserved_tokens, unknown_calls, revision, changed_at, changed_by)
            VALUES ('conversation:' || of_conversation, budget_mode, budget_strict, budget_usd, budget_tokens,
                0, 0, 0, 0, 0, (extract(epoch FROM clock_timestamp()) * 1000)::bigint, clock_timestamp(), 'a message')
            ON CONFLICT (id) DO UPDATE SET mode = excluded.mode, is_strict = excluded.is_strict, limit_usd = excluded.limit_usd,
                limit_tokens = excluded.limit_tokens, revision = b.revision + 1, changed_at = excluded.changed_at, changed_by = excluded.changed_by;
        END IF;
    END IF;
END $function$;
