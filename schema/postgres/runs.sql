-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.refused_run (
    id uuid NOT NULL,
    at timestamp with time zone NOT NULL,
    CONSTRAINT refused_run_pkey PRIMARY KEY (id)
);

CREATE TABLE coordination.run (
    run_id uuid NOT NULL,
    version integer NOT NULL,
    status text NOT NULL,
    tenant text NOT NULL,
    requester text NOT NULL,
    business_scope text,
    name text NOT NULL,
    plan_hash text NOT NULL,
    plan text NOT NULL,
    steps text NOT NULL,
    content text,
    accepted_at timestamp with time zone NOT NULL,
    deadline_at timestamp with time zone NOT NULL,
    ended_at timestamp with time zone,
    reason text,
    failed_step text,
    ending text,
    history_count integer NOT NULL,
    compensated text NOT NULL,
    outputs text,
    transaction_id uuid NOT NULL,
    hops integer NOT NULL,
    trace_parent text,
    parent_call text,
    parent_run_id uuid,
    parent_step_id text,
    stood_until timestamp with time zone,
    watched_by text,
    not_compensated text,
    budgets text,
    locks text,
    lock_version integer,
    priority text,
    fairness_key text,
    tree_root_id uuid,
    request text,
    CONSTRAINT pk_run PRIMARY KEY (run_id),
    CONSTRAINT run_with_locks_needs_a_newer_host CHECK (lock_version IS NULL OR lock_version = version) NOT VALID
) WITH (fillfactor=70, autovacuum_vacuum_scale_factor=0.02, autovacuum_analyze_scale_factor=0.05);
CREATE INDEX ix_run_accepted_at ON coordination.run USING btree (accepted_at);
CREATE INDEX ix_run_business_scope ON coordination.run USING btree (business_scope, accepted_at) WHERE business_scope IS NOT NULL;
CREATE INDEX ix_run_requester ON coordination.run USING btree (requester, accepted_at) WHERE parent_run_id IS NULL;
CREATE TRIGGER run_keeps_continuation BEFORE UPDATE ON coordination.run FOR EACH ROW WHEN (old.lock_version IS NOT NULL AND strpos(old.steps, '"continuation":'::text) > 0 AND "left"(new.steps, 1) = '['::text AND strpos(new.steps, '"continuation":'::text) = 0) EXECUTE FUNCTION coordination.run_continuation_needs_a_newer_host();
CREATE TRIGGER run_leaves_queues AFTER UPDATE OF ended_at ON coordination.run FOR EACH ROW WHEN (new.ended_at IS NOT NULL AND new.lock_version IS NOT NULL) EXECUTE FUNCTION coordination.admission_leave();
CREATE TRIGGER run_releases_slots AFTER INSERT OR UPDATE OF ended_at ON coordination.run FOR EACH ROW WHEN (new.ended_at IS NOT NULL) EXECUTE FUNCTION coordination.admission_release();

CREATE TABLE coordination.run_child (
    run_id uuid NOT NULL,
    parent_run_id uuid NOT NULL,
    root_run_id uuid NOT NULL,
    depth integer NOT NULL,
    CONSTRAINT pk_run_child PRIMARY KEY (run_id)
);
CREATE INDEX ix_run_child_parent_run_id ON coordination.run_child USING btree (parent_run_id);
CREATE INDEX ix_run_child_root_run_id ON coordination.run_child USING btree (root_run_id);

CREATE TABLE coordination.run_continuation (
    source_run_id uuid NOT NULL,
    run_id uuid NOT NULL,
    CONSTRAINT run_continuation_pkey PRIMARY KEY (source_run_id)
);
CREATE INDEX ix_run_continuation_run_id ON coordination.run_continuation USING btree (run_id);

CREATE TABLE coordination.run_history (
    run_id uuid NOT NULL,
    seq integer NOT NULL,
    at timestamp with time zone NOT NULL,
    type text NOT NULL,
    step_id text,
    attempt integer,
    message_id uuid NOT NULL,
    causation_id uuid,
    data text,
    tx bigint NOT NULL DEFAULT pg_current_xact_id()::text::bigint,
    CONSTRAINT pk_run_history PRIMARY KEY (run_id, seq)
) WITH (autovacuum_freeze_min_age=0, autovacuum_vacuum_insert_scale_factor=0.05);
CREATE INDEX ix_run_history_at ON coordination.run_history USING brin (at) WITH (pages_per_range='32', autosummarize='on');
CREATE INDEX ix_run_history_tx ON coordination.run_history USING brin (tx) WITH (pages_per_range='32', autosummarize='on');
CREATE TRIGGER run_history_append_only BEFORE DELETE OR UPDATE ON coordination.run_history FOR EACH ROW EXECUTE FUNCTION coordination.run_history_is_append_only();

CREATE TABLE coordination.run_join (
    run_id uuid NOT NULL,
    joined_run_id uuid NOT NULL,
    at timestamp with time zone NOT NULL,
    CONSTRAINT pk_run_join PRIMARY KEY (run_id)
);
CREATE INDEX ix_run_join_joined_run_id ON coordination.run_join USING btree (joined_run_id);
CREATE TRIGGER run_join_releases_slots AFTER INSERT ON coordination.run_join FOR EACH ROW EXECUTE FUNCTION coordination.admission_release();

CREATE TABLE coordination.run_label (
    run_id uuid NOT NULL,
    label text NOT NULL,
    tenant text NOT NULL,
    kind text NOT NULL,
    run_ended_at timestamp with time zone,
    CONSTRAINT run_label_pkey PRIMARY KEY (run_id, label)
);
CREATE INDEX ix_run_label_label ON coordination.run_label USING btree (label);
CREATE INDEX ix_run_label_retired ON coordination.run_label USING btree (run_ended_at) WHERE run_ended_at IS NOT NULL;

CREATE TABLE coordination.run_rejection (
    message_id uuid NOT NULL,
    run_id uuid NOT NULL,
    tenant text NOT NULL,
    at timestamp with time zone NOT NULL,
    reason text NOT NULL,
    problems text NOT NULL,
    watched_by text,
    CONSTRAINT pk_run_rejection PRIMARY KEY (message_id)
);
CREATE INDEX ix_run_rejection_at ON coordination.run_rejection USING btree (at);
CREATE INDEX ix_run_rejection_run_id ON coordination.run_rejection USING btree (run_id);
CREATE TRIGGER run_rejection_releases_slots AFTER INSERT ON coordination.run_rejection FOR EACH ROW EXECUTE FUNCTION coordination.admission_release();

CREATE TABLE coordination.run_rerun (
    run_id uuid NOT NULL,
    source_run_id uuid NOT NULL,
    original_run_id uuid NOT NULL,
    from_step text,
    requested_by text NOT NULL,
    CONSTRAINT run_rerun_pkey PRIMARY KEY (run_id)
);
CREATE INDEX ix_run_rerun_original ON coordination.run_rerun USING btree (original_run_id);
CREATE INDEX ix_run_rerun_source ON coordination.run_rerun USING btree (source_run_id);

CREATE TABLE coordination.run_reservation (
    run_id uuid NOT NULL,
    team text NOT NULL,
    refusals integer NOT NULL,
    plan_hash text NOT NULL,
    at timestamp with time zone NOT NULL,
    CONSTRAINT run_reservation_pkey PRIMARY KEY (run_id, team, refusals)
);
CREATE INDEX ix_run_reservation_at ON coordination.run_reservation USING btree (at);

CREATE TABLE coordination.run_scope (
    tenant text NOT NULL,
    requester text NOT NULL,
    scope text NOT NULL,
    run_id uuid NOT NULL,
    CONSTRAINT pk_run_scope PRIMARY KEY (tenant, requester, scope)
);

CREATE TABLE coordination.run_step (
    run_id uuid NOT NULL,
    step_id text NOT NULL,
    "position" integer NOT NULL,
    state text NOT NULL,
    content text,
    CONSTRAINT run_step_pkey PRIMARY KEY (run_id, step_id)
);
CREATE TRIGGER run_step_keeps_continuation BEFORE UPDATE ON coordination.run_step FOR EACH ROW WHEN (strpos(old.state, '"continuation":'::text) > 0 AND strpos(new.state, '"continuation":'::text) = 0) EXECUTE FUNCTION coordination.run_continuation_needs_a_newer_host();

CREATE OR REPLACE VIEW coordination.coord_v1_children AS
SELECT c.run_id, c.parent_run_id, r.parent_step_id, r.parent_call AS call, c.root_run_id, c.depth, r.tenant, r.name, lower(r.status) AS status,
       r.accepted_at, r.ended_at
FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id;

CREATE OR REPLACE VIEW coordination.coord_v1_history AS
SELECT run_id, seq::bigint AS id, at, type AS event, step_id, attempt, data AS detail, message_id, causation_id FROM coordination.run_history;

CREATE OR REPLACE VIEW coordination.coord_v1_payloads AS
SELECT r.run_id, s.step ->> 'id' AS step_id, 'input' AS kind, NULL::text AS name, (s.step -> 'input')::text AS body
FROM coordination.whole_run r CROSS JOIN LATERAL json_array_elements(r.plan::json -> 'steps') AS s(step) WHERE s.step -> 'input' IS NOT NULL
UNION ALL
SELECT r.run_id, s.step ->> 'id', 'undo-input', NULL, (s.step -> 'compensation' -> 'input')::text
FROM coordination.whole_run r CROSS JOIN LATERAL json_array_elements(r.plan::json -> 'steps') AS s(step) WHERE s.step -> 'compensation' -> 'input' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'output', NULL, (c.value -> 'output')::text
FROM coordination.whole_run r CROSS JOIN LATERAL json_each(r.content::json) AS c WHERE c.value -> 'output' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'answer', a.key, a.value::text
FROM coordination.whole_run r CROSS JOIN LATERAL json_each(r.content::json) AS c CROSS JOIN LATERAL json_each(c.value -> 'answers') AS a
WHERE c.value -> 'answers' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'question', c.value -> 'question' ->> 'questionId', (c.value -> 'question')::text
FROM coordination.whole_run r CROSS JOIN LATERAL json_each(r.content::json) AS c WHERE c.value -> 'question' IS NOT NULL;

CREATE OR REPLACE VIEW coordination.coord_v1_plan_steps AS
SELECT r.run_id, (s.place - 1)::int AS position, s.step ->> 'id' AS step_id, s.step ->> 'agentType' AS agent_type, s.step ->> 'contract' AS contract,
       coalesce((s.step -> 'dependsOn')::text, '[]') AS depends_on, coalesce((s.step ->> 'pivot')::boolean, false) AS pivot,
       coalesce((s.step ->> 'optional')::boolean, false) AS optional, s.step -> 'compensation' ->> 'agentType' AS undone_by,
       (s.step ->> 'agents')::int AS agents, (s.step -> 'electorate')::text AS electorate,
       coalesce(s.step -> 'decision' ->> 'policy', s.step -> 'agreement' ->> 'policy') AS policy, (s.step -> 'decision') IS NOT NULL AS decided_first,
       (s.step -> 'inputFrom')::text AS input_from, (s.step ->> 'timeoutMs')::bigint AS timeout_ms, (s.step -> 'retry' ->> 'maxAttempts')::int AS max_attempts,
       (s.step -> 'locks')::text AS locks, (s.step -> 'records')::text AS records
FROM coordination.run r CROSS JOIN LATERAL json_array_elements(r.plan::json -> 'steps') WITH ORDINALITY AS s(step, place);

CREATE OR REPLACE VIEW coordination.coord_v1_rejections AS
SELECT run_id, tenant, at, reason, problems FROM coordination.run_rejection;

CREATE OR REPLACE VIEW coordination.coord_v1_runs AS
SELECT r.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at,
       r.failed_step, r.compensated, r.outputs, r.transaction_id, NULL::uuid AS joined_run_id, r.not_compensated, COALESCE(r.priority, 'normal') AS priority, r.fairness_key, (r.plan::json -> 'locks')::text AS locks
FROM coordination.run r
UNION ALL
SELECT j.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at,
       r.failed_step, r.compensated, r.outputs, r.transaction_id, r.run_id, r.not_compensated, COALESCE(r.priority, 'normal') AS priority, r.fairness_key, (r.plan::json -> 'locks')::text AS locks
FROM coordination.run_join j JOIN coordination.run r ON r.run_id = j.joined_run_id;

CREATE OR REPLACE VIEW coordination.coord_v1_steps AS
SELECT r.run_id, (s.place - 1)::int AS position, s.step ->> 'id' AS step_id, s.step ->> 'agentType' AS agent_type,
       s.step ->> 'status' AS status, (s.step ->> 'attempt')::int AS attempt, s.step ->> 'reason' AS reason, s.step ->> 'detail' AS detail,
       s.step ->> 'incidentId' AS incident_id, s.step ->> 'waitingOn' AS waiting_on,
       (s.step ->> 'waitEndsAt')::timestamptz AS wait_ends_at, s.step ->> 'questionId' AS question_id, (s.step ->> 'percent')::int AS percent,
       s.step ->> 'note' AS note, (s.step ->> 'completedAs')::int AS completed_as, coalesce((s.step ->> 'inDoubt')::boolean, false) AS in_doubt,
       (s.step ->> 'startedAt')::timestamptz AS started_at, (s.step ->> 'endedAt')::timestamptz AS ended_at,
       (s.step ->> 'sentAt')::timestamptz AS sent_at, (s.step ->> 'waitedMs')::bigint AS waited_ms, (s.step ->> 'workedMs')::bigint AS worked_ms,
       (s.step ->> 'askedAt')::timestamptz AS asked_at
FROM coordination.whole_run r CROSS JOIN LATERAL (
    SELECT e.step, e.place FROM json_array_elements(r.steps::json) WITH ORDINALITY AS e(step, place)
    WHERE (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR (
        r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)
        AND (strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0 OR (e.step ->> 'questionId' IS NOT NULL AND e.step ->> 'waitingOn' IS NOT NULL)))
    OFFSET 0) AS s
WHERE (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-')
    OR r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people);

CREATE OR REPLACE VIEW coordination.own_answer WITH (security_barrier) AS
SELECT r.run_id, c.key AS step_id, a.key AS name, a.value::text AS body
FROM coordination.whole_run r CROSS JOIN LATERAL json_each(r.content::json) AS c CROSS JOIN LATERAL json_each(c.value -> 'answers') AS a
WHERE r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)
    AND c.value -> 'answers' IS NOT NULL;

CREATE OR REPLACE VIEW coordination.own_child_run WITH (security_barrier) AS
SELECT c.run_id, c.parent_run_id, c.root_run_id FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id
WHERE r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people);

CREATE OR REPLACE VIEW coordination.own_question WITH (security_barrier) AS
SELECT r.run_id, c.key AS step_id, (c.value -> 'question')::text AS body
FROM coordination.whole_run r CROSS JOIN LATERAL json_each(r.content::json) AS c
WHERE r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)
    AND c.value -> 'question' IS NOT NULL;

CREATE OR REPLACE VIEW coordination.own_rejection WITH (security_barrier) AS
SELECT r.run_id, r.at, r.reason, r.problems FROM coordination.run_rejection r WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0);

CREATE OR REPLACE VIEW coordination.own_run WITH (security_barrier) AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL::uuid AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND strpos(r.steps, '"missing":') > 0 THEN (SELECT json_agg(m.entry)::text FROM (
           SELECT (s.step ->> 'id') || ': ' || w.what AS entry
           FROM json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place),
                json_array_elements_text(s.step -> 'missing') WITH ORDINALITY AS w(what, place)
           ORDER BY s.place, w.place LIMIT 100) m) END AS missing FROM coordination.whole_run r WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0)
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND strpos(r.steps, '"missing":') > 0 THEN (SELECT json_agg(m.entry)::text FROM (
           SELECT (s.step ->> 'id') || ': ' || w.what AS entry
           FROM json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place),
                json_array_elements_text(s.step -> 'missing') WITH ORDINALITY AS w(what, place)
           ORDER BY s.place, w.place LIMIT 100) m) END AS missing
FROM coordination.run_join j JOIN coordination.whole_run r ON r.run_id = j.joined_run_id WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0);

CREATE OR REPLACE VIEW coordination.retired_run AS
SELECT id FROM coordination.erasure
UNION ALL SELECT r.id FROM coordination.refused_run r WHERE NOT EXISTS (SELECT FROM coordination.erasure e WHERE e.id = r.id);

CREATE OR REPLACE VIEW coordination.whole_run AS
SELECT r.run_id, r.version, r.status, r.tenant, r.requester, r.business_scope, r.name, r.plan_hash, r.plan,
       r.accepted_at, r.deadline_at, r.ended_at, r.reason, r.failed_step, r.ending, r.history_count, r.compensated, r.outputs,
       r.transaction_id, r.hops, r.trace_parent, r.parent_call, r.parent_run_id, r.parent_step_id, r.stood_until, r.watched_by, r.not_compensated,
       r.budgets, r.locks, r.priority, r.fairness_key, r.tree_root_id,
       CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '[' || string_agg(s.state, ',' ORDER BY s.position) || ']'
           FROM coordination.run_step s WHERE s.run_id = r.run_id) ELSE r.steps END AS steps,
       CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '{' || string_agg(to_json(s.step_id)::text || ':' || s.content, ',' ORDER BY s.position) || '}'
           FROM coordination.run_step s WHERE s.run_id = r.run_id) ELSE r.content END AS content
FROM coordination.run r;

CREATE OR REPLACE FUNCTION coordination.reserve_run(of_run uuid, of_plan text)
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
    caller text COLLATE "default" := CASE WHEN left(CAST(SESSION_USER AS text), 5) = 'team-' THEN CAST(SESSION_USER AS text) ELSE '' END;
    refused integer;
BEGIN
    PERFORM coordination.require_right('INSERT', 'outbox');
    refused := (SELECT count(*) FROM coordination.run_rejection j
            WHERE j.run_id = of_run AND btrim(COALESCE(j.watched_by, ''), chr(10)) = caller)
        + (SELECT count(*) FROM coordination.dead_letter d
            WHERE d.group_id = of_run AND d.message_type LIKE 'run.submit.%' AND d.endpoint NOT LIKE 'agent-%');
    INSERT INTO coordination.run_reservation (run_id, team, refusals, plan_hash, at)
    VALUES (of_run, caller, refused, left(of_plan, 64), clock_timestamp()) ON CONFLICT DO NOTHING;
    IF NOT FOUND AND EXISTS (SELECT FROM coordination.run_reservation r
        WHERE r.run_id = of_run AND r.team = caller AND r.refusals = refused AND r.plan_hash <> of_plan) THEN
        RAISE EXCEPTION 'run_reservation: the id is reserved for another plan';
    END IF;
END $function$;

CREATE OR REPLACE FUNCTION coordination.run_acts(of_run uuid)
 RETURNS TABLE(run_id uuid, step_id text, tool text, effect_key text, scope text, class text, status text, path text, reverses text, is_cleaned_up boolean)
 LANGUAGE plpgsql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET jit TO 'off'
AS $function$
DECLARE
    is_team boolean := left(CAST(SESSION_USER AS text), 5) = 'team-';
    ids uuid[];
    paths text[];
    reversed text[];
    undoing text[] := '{}';
    salt text := gen_random_uuid();
BEGIN
    PERFORM coordination.require_right('SELECT', 'own_run');
    IF is_team AND NOT EXISTS (SELECT FROM coordination.run r
        WHERE r.run_id = of_run AND strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0) THEN
        RETURN;
    END IF;
    WITH RECURSIVE tree (id, path, reverses) AS (
        SELECT of_run, ''::text, NULL::text
        UNION ALL
        SELECT r.run_id, t.path || t.id || ':' || r.parent_step_id || '/', COALESCE(t.reverses,
            CASE WHEN 'compensation' = ANY (string_to_array(r.budgets, ' ')) AND ('compensation' = ANY (string_to_array(p.budgets, ' '))) IS NOT TRUE
                THEN t.path || t.id || ':' || r.parent_step_id || '/' END)
        FROM tree t JOIN coordination.run_child c ON c.parent_run_id = t.id JOIN coordination.run r ON r.run_id = c.run_id
        LEFT JOIN coordination.run p ON p.run_id = t.id WHERE r.run_id <> of_run)
    SELECT array_agg(t.id), array_agg(t.path), array_agg(t.reverses) INTO ids, paths, reversed FROM tree t;

    RETURN QUERY SELECT c.run_id, NULL::text, NULL::text, NULL::text, NULL::text, NULL::text, NULL::text, ''::text, NULL::text, FALSE
    FROM coordination.run_chain c WHERE c.origin_run_id = ANY (ids) AND c.kind = 'detached' ORDER BY c.at DESC LIMIT 10000;
    RETURN QUERY SELECT r.run_id, NULL::text, NULL::text, NULL::text, NULL::text, 'running'::text, NULL::text, t.path, ''::text, FALSE
    FROM unnest(ids, paths) AS t (id, path) JOIN coordination.run r ON r.run_id = t.id AND r.run_id = ANY (ids)
    WHERE r.run_id <> of_run AND r.ended_at IS NULL ORDER BY r.accepted_at DESC LIMIT 10000;
    -- A host that only orchestrates runs need not have the workers' tables.
    IF to_regclass('coordination.effect') IS NOT NULL THEN
        undoing := ARRAY(SELECT DISTINCT j.run_id || j.step_id FROM coordination.effect_journal j WHERE j.run_id = ANY (ids) AND j.tool = 'undoes');
        RETURN QUERY
        SELECT e.run_id, e.step_id::text, e.tool::text,
            CASE WHEN is_team THEN encode(sha256(convert_to(salt || e.effect_key, 'UTF8')), 'hex') ELSE e.effect_key::text END,
            CASE WHEN NOT is_team THEN e.scope::text WHEN e.compensating AND e.tool LIKE 'undo-%' AND e.scope LIKE 'key="%"'
                THEN 'key="' || encode(sha256(convert_to(salt || split_part(e.scope, '"', 2), 'UTF8')), 'hex') || '"' END,
            e.class::text, e.status::text, t.path || t.id || ':' || e.step_id || '/',
            COALESCE(t.reverses, CASE WHEN e.compensating THEN t.path || t.id || ':' || e.step_id || '/' END),
            'clean-up-completed' = ANY (h.types) AND NOT h.has_undos
        FROM unnest(ids, paths, reversed) AS t (id, path, reverses) JOIN coordination.effect e ON e.run_id = t.id AND e.run_id = ANY (ids)
        LEFT JOIN (SELECT x.run_id, x.step_id, array_agg(x.type::text) AS found FROM coordination.run_history x
            WHERE x.run_id = ANY (ids) AND x.type IN ('clean-up-completed', 'step-reversed', 'step-compensated') GROUP BY x.run_id, x.step_id) AS events
            ON events.run_id = e.run_id AND events.step_id = e.step_id
        CROSS JOIN LATERAL (SELECT COALESCE(events.found, '{}') AS types, e.run_id || e.step_id = ANY (undoing) AS has_undos) AS h
        WHERE e.class <> 'pure' AND e.status NOT IN ('failed', 'retryable', 'notdone') AND 'step-reversed' <> ALL (h.types)
            AND ((e.compensating AND t.reverses IS NULL) OR h.has_undos OR 'step-compensated' <> ALL (h.types))
        ORDER BY t.reverses IS NOT NULL OR e.compensating, e.created_at DESC, e.effect_key DESC LIMIT 10000;
    END IF;
    RETURN QUERY SELECT w.run_id, w.step_id::text, NULL::text, NULL::text, CASE WHEN NOT is_team THEN CAST(w.data AS json) ->> 'record' END,
        'record'::text, NULL::text, t.path || t.id || ':' || w.step_id || '/', ''::text, FALSE
    FROM unnest(ids, paths, reversed) AS t (id, path, reverses) JOIN coordination.run_history w ON w.run_id = t.id AND w.run_id = ANY (ids)
    WHERE w.type = 'record-written' AND t.reverses IS NULL
        AND EXISTS (SELECT FROM coordination.run_history x
            WHERE x.run_id = w.run_id AND x.step_id = w.step_id AND x.type IN ('step-completed', 'step-reused') AND x.attempt = w.attempt)
        AND NOT EXISTS (SELECT FROM coordination.run_continuation k WHERE k.source_run_id = w.run_id)
        AND NOT EXISTS (SELECT FROM coordination.run_history x WHERE x.run_id = w.run_id AND x.step_id = w.step_id
            AND (x.type = 'step-reversed' OR (x.type = 'step-compensated' AND w.run_id || w.step_id <> ALL (undoing))))
    ORDER BY w.at DESC, w.seq DESC LIMIT 10000;
END $function$;

CREATE OR REPLACE FUNCTION coordination.run_continuation_needs_a_newer_host()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
    RAISE check_violation USING MESSAGE = 'Run ' || NEW.run_id || ' is a continuation, which needs a host of release 0.7 or later.';
END $function$;

CREATE OR REPLACE FUNCTION coordination.run_history_is_append_only()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
    IF TG_OP = 'DELETE' AND EXISTS (SELECT 1 FROM coordination.run WHERE run_id = OLD.run_id AND ended_at IS NOT NULL) THEN
        RETURN OLD;
    END IF;
    IF TG_OP = 'UPDATE' AND EXISTS (SELECT FROM coordination.erasure WHERE id = OLD.run_id AND NOT sealed)
        AND (NEW.run_id, NEW.seq, NEW.at, NEW.type, NEW.step_id, NEW.attempt, NEW.message_id, NEW.causation_id, NEW.tx)
        IS NOT DISTINCT FROM
            (OLD.run_id, OLD.seq, OLD.at, OLD.type, OLD.step_id, OLD.attempt, OLD.message_id, OLD.causation_id, OLD.tx) THEN
        RETURN NEW;
    END IF;
    RAISE EXCEPTION 'run_history is append-only: % of run %, entry % is refused', TG_OP, OLD.run_id, OLD.seq;
END $function$;

CREATE OR REPLACE FUNCTION coordination.standing_acts(of_run uuid)
 RETURNS TABLE(run_id uuid, step_id text, tool text, status text)
 LANGUAGE plpgsql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET jit TO 'off'
AS $function$
DECLARE
    tree uuid[];
BEGIN
    PERFORM coordination.require_right('SELECT', 'own_run');
    IF NOT EXISTS (SELECT FROM coordination.run r WHERE r.run_id = of_run
        AND (left(CAST(SESSION_USER AS text), 5) <> 'team-' OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0)) THEN
        RETURN;
    END IF;
    tree := ARRAY(WITH RECURSIVE below (id) AS (
        SELECT of_run UNION SELECT c.run_id FROM below JOIN coordination.run_child c ON c.parent_run_id = below.id) SELECT id FROM below);
    -- A host that only orchestrates runs need not have the workers' tables.
    IF to_regclass('coordination.effect') IS NOT NULL THEN
        RETURN QUERY SELECT e.run_id, e.step_id::text, e.tool, e.status::text FROM coordination.effect e
        WHERE e.run_id = ANY (tree) AND NOT e.compensating AND e.class <> 'pure' AND e.status NOT IN ('failed', 'retryable', 'notdone')
            AND NOT EXISTS (SELECT FROM coordination.run_history h WHERE h.run_id = e.run_id AND h.step_id = e.step_id AND h.type = 'step-compensated')
        ORDER BY e.created_at, e.effect_key LIMIT 101;
    END IF;
    RETURN QUERY SELECT c.run_id, NULL::text, NULL::text, NULL::text FROM coordination.run_chain c
    WHERE c.origin_run_id = ANY (tree) AND c.kind = 'detached' ORDER BY c.at LIMIT 101;
END $function$;
