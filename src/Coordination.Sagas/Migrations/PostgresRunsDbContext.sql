DO $EF$
BEGIN
    IF NOT EXISTS(SELECT 1 FROM pg_namespace WHERE nspname = 'coordination') THEN
        CREATE SCHEMA coordination;
    END IF;
END $EF$;
CREATE TABLE IF NOT EXISTS coordination.__migrations_runs (
    "MigrationId" character varying(150) NOT NULL,
    "ProductVersion" character varying(32) NOT NULL,
    CONSTRAINT "PK___migrations_runs" PRIMARY KEY ("MigrationId")
);

DO $EF$
BEGIN
    IF NOT EXISTS(SELECT 1 FROM pg_namespace WHERE nspname = 'coordination') THEN
        CREATE SCHEMA coordination;
    END IF;
END $EF$;

CREATE TABLE coordination.agent_instance (
    agent_type text NOT NULL,
    instance text NOT NULL,
    build text NOT NULL,
    contracts text NOT NULL,
    compensates boolean NOT NULL,
    last_seen_at timestamp with time zone NOT NULL,
    CONSTRAINT pk_agent_instance PRIMARY KEY (agent_type, instance)
);

CREATE TABLE coordination.agent_type (
    agent_type text NOT NULL,
    first_seen_at timestamp with time zone NOT NULL,
    CONSTRAINT pk_agent_type PRIMARY KEY (agent_type)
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
    CONSTRAINT pk_run PRIMARY KEY (run_id)
);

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
    CONSTRAINT pk_run_history PRIMARY KEY (run_id, seq)
);

CREATE TABLE coordination.run_join (
    run_id uuid NOT NULL,
    joined_run_id uuid NOT NULL,
    at timestamp with time zone NOT NULL,
    CONSTRAINT pk_run_join PRIMARY KEY (run_id)
);

CREATE TABLE coordination.run_rejection (
    message_id uuid NOT NULL,
    run_id uuid NOT NULL,
    tenant text NOT NULL,
    at timestamp with time zone NOT NULL,
    reason text NOT NULL,
    problems text NOT NULL,
    CONSTRAINT pk_run_rejection PRIMARY KEY (message_id)
);

CREATE TABLE coordination.run_scope (
    tenant text NOT NULL,
    requester text NOT NULL,
    scope text NOT NULL,
    run_id uuid NOT NULL,
    CONSTRAINT pk_run_scope PRIMARY KEY (tenant, requester, scope)
);

CREATE INDEX ix_run_accepted_at ON coordination.run (accepted_at);

CREATE INDEX ix_run_rejection_run_id ON coordination.run_rejection (run_id);

ALTER TABLE coordination.run SET (fillfactor = 70);
ALTER TABLE coordination.agent_instance SET (fillfactor = 70);

CREATE FUNCTION coordination.run_history_is_append_only() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF TG_OP = 'DELETE' AND EXISTS (SELECT 1 FROM coordination.run WHERE run_id = OLD.run_id AND ended_at IS NOT NULL) THEN
        RETURN OLD;
    END IF;
    RAISE EXCEPTION 'run_history is append-only: % of run %, entry % is refused', TG_OP, OLD.run_id, OLD.seq;
END $$;

CREATE TRIGGER run_history_append_only BEFORE UPDATE OR DELETE ON coordination.run_history
    FOR EACH ROW EXECUTE FUNCTION coordination.run_history_is_append_only();

CREATE VIEW coordination.coord_v1_runs AS
SELECT r.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at,
       r.ended_at, r.failed_step, r.compensated, r.outputs, r.transaction_id, NULL::uuid AS joined_run_id
FROM coordination.run r
UNION ALL
SELECT j.run_id, r.tenant, r.name, lower(r.status), r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at,
       r.ended_at, r.failed_step, r.compensated, r.outputs, r.transaction_id, r.run_id
FROM coordination.run_join j JOIN coordination.run r ON r.run_id = j.joined_run_id;

CREATE VIEW coordination.coord_v1_steps AS
SELECT r.run_id, (s.place - 1)::int AS position, s.step ->> 'id' AS step_id, s.step ->> 'agentType' AS agent_type,
       s.step ->> 'status' AS status, (s.step ->> 'attempt')::int AS attempt, s.step ->> 'reason' AS reason, s.step ->> 'detail' AS detail,
       s.step ->> 'incidentId' AS incident_id, s.step ->> 'waitingOn' AS waiting_on,
       (s.step ->> 'waitEndsAt')::timestamptz AS wait_ends_at, s.step ->> 'questionId' AS question_id, (s.step ->> 'percent')::int AS percent,
       s.step ->> 'note' AS note, (s.step ->> 'completedAs')::int AS completed_as, coalesce((s.step ->> 'inDoubt')::boolean, false) AS in_doubt,
       (s.step ->> 'startedAt')::timestamptz AS started_at, (s.step ->> 'endedAt')::timestamptz AS ended_at
FROM coordination.run r CROSS JOIN LATERAL json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place);

CREATE VIEW coordination.coord_v1_history AS
SELECT run_id, seq::bigint AS id, at, type AS event, step_id, attempt, data AS detail, message_id, causation_id FROM coordination.run_history;

CREATE VIEW coordination.coord_v1_rejections AS
SELECT run_id, tenant, at, reason, problems FROM coordination.run_rejection;

CREATE VIEW coordination.coord_v1_agents AS
SELECT agent_type, instance, build, contracts, compensates, last_seen_at FROM coordination.agent_instance;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261124014326_InitialRuns', '10.0.15');

CREATE INDEX ix_run_rejection_at ON coordination.run_rejection (at);

CREATE INDEX ix_run_join_joined_run_id ON coordination.run_join (joined_run_id);

ALTER TABLE coordination.run_history SET (autovacuum_freeze_min_age = 0, autovacuum_vacuum_insert_scale_factor = 0.05);
ALTER TABLE coordination.run SET (autovacuum_vacuum_scale_factor = 0.02, autovacuum_analyze_scale_factor = 0.05);

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261126165208_RunRetention', '10.0.15');

ALTER TABLE coordination.run_history ADD COLUMN tx bigint NOT NULL DEFAULT 0;
ALTER TABLE coordination.run_history ALTER COLUMN tx SET DEFAULT (pg_current_xact_id()::text::bigint);
CREATE INDEX ix_run_history_tx ON coordination.run_history USING brin (tx) WITH (pages_per_range = 32, autosummarize = on);
CREATE INDEX ix_run_history_at ON coordination.run_history USING brin (at) WITH (pages_per_range = 32, autosummarize = on);

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261127093043_HistoryFeed', '10.0.15');

ALTER TABLE coordination.agent_type ADD claims boolean NOT NULL DEFAULT FALSE;

CREATE TABLE coordination.agent_contract (
    agent_type text NOT NULL,
    contract text NOT NULL,
    CONSTRAINT pk_agent_contract PRIMARY KEY (agent_type, contract)
);

CREATE TABLE coordination.agent_order (
    token uuid NOT NULL,
    agent_type text NOT NULL,
    time_ms bigint NOT NULL,
    sent_at timestamp with time zone,
    created_at timestamp with time zone NOT NULL,
    CONSTRAINT pk_agent_order PRIMARY KEY (token)
);

CREATE INDEX ix_agent_order_held ON coordination.agent_order (agent_type, created_at) WHERE sent_at IS NULL;

CREATE INDEX ix_agent_order_sent ON coordination.agent_order (agent_type) WHERE sent_at IS NOT NULL;

INSERT INTO coordination.agent_contract (agent_type, contract)
SELECT DISTINCT i.agent_type, c.contract FROM coordination.agent_instance i CROSS JOIN LATERAL json_array_elements_text(i.contracts::json) AS c(contract);

DO $$ BEGIN
    IF to_regclass('coordination.step_claim') IS NOT NULL THEN
        UPDATE coordination.agent_type SET claims = TRUE WHERE agent_type IN (SELECT agent_type FROM coordination.step_claim);
    END IF;
END $$;

CREATE OR REPLACE VIEW coordination.coord_v1_steps AS
SELECT r.run_id, (s.place - 1)::int AS position, s.step ->> 'id' AS step_id, s.step ->> 'agentType' AS agent_type,
       s.step ->> 'status' AS status, (s.step ->> 'attempt')::int AS attempt, s.step ->> 'reason' AS reason, s.step ->> 'detail' AS detail,
       s.step ->> 'incidentId' AS incident_id, s.step ->> 'waitingOn' AS waiting_on,
       (s.step ->> 'waitEndsAt')::timestamptz AS wait_ends_at, s.step ->> 'questionId' AS question_id, (s.step ->> 'percent')::int AS percent,
       s.step ->> 'note' AS note, (s.step ->> 'completedAs')::int AS completed_as, coalesce((s.step ->> 'inDoubt')::boolean, false) AS in_doubt,
       (s.step ->> 'startedAt')::timestamptz AS started_at, (s.step ->> 'endedAt')::timestamptz AS ended_at,
       (s.step ->> 'sentAt')::timestamptz AS sent_at, (s.step ->> 'waitedMs')::bigint AS waited_ms, (s.step ->> 'workedMs')::bigint AS worked_ms
FROM coordination.run r CROSS JOIN LATERAL json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place);

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261219173413_AgentsAndTheirContracts', '10.0.15');

ALTER TABLE coordination.run ADD parent_call text;

ALTER TABLE coordination.run ADD parent_run_id uuid;

ALTER TABLE coordination.run ADD parent_step_id text;

CREATE TABLE coordination.run_child (
    run_id uuid NOT NULL,
    parent_run_id uuid NOT NULL,
    root_run_id uuid NOT NULL,
    depth integer NOT NULL,
    CONSTRAINT pk_run_child PRIMARY KEY (run_id)
);

CREATE INDEX ix_run_child_parent_run_id ON coordination.run_child (parent_run_id);

CREATE INDEX ix_run_child_root_run_id ON coordination.run_child (root_run_id);

CREATE VIEW coordination.coord_v1_children AS
SELECT c.run_id, c.parent_run_id, r.parent_step_id, r.parent_call AS call, c.root_run_id, c.depth, r.tenant, r.name, lower(r.status) AS status,
       r.accepted_at, r.ended_at
FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261221183511_RunTrees', '10.0.15');

ALTER TABLE coordination.run ADD stood_until timestamp with time zone;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261221185046_Stops', '10.0.15');

ALTER TABLE coordination.agent_type ADD contact text;

ALTER TABLE coordination.agent_type ADD owner text;

ALTER TABLE coordination.agent_type ADD purpose text;

ALTER TABLE coordination.agent_type ADD tools text;

CREATE VIEW coordination.coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at FROM coordination.agent_type;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261221215318_AgentOwners', '10.0.15');

ALTER TABLE coordination.run ADD watched_by text;

ALTER TABLE coordination.run_rejection ADD watched_by text;

CREATE VIEW coordination.own_run WITH (security_barrier) AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL::uuid AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail FROM coordination.run r WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0)
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail FROM coordination.run_join j JOIN coordination.run r ON r.run_id = j.joined_run_id WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0);

CREATE VIEW coordination.own_rejection WITH (security_barrier) AS
SELECT r.run_id, r.at, r.reason, r.problems FROM coordination.run_rejection r WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0);

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261221224903_Watchers', '10.0.15');

ALTER TABLE coordination.agent_type ADD call_depth integer;

ALTER TABLE coordination.agent_type ADD called_runs integer;

CREATE OR REPLACE VIEW coordination.coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at, call_depth, called_runs FROM coordination.agent_type;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261222011109_CallLimits', '10.0.15');

ALTER TABLE coordination.run ADD not_compensated text;

CREATE OR REPLACE VIEW coordination.coord_v1_runs AS
SELECT r.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at, r.failed_step, r.compensated, r.outputs, r.transaction_id, NULL::uuid AS joined_run_id, r.not_compensated FROM coordination.run r
UNION ALL
SELECT j.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at, r.failed_step, r.compensated, r.outputs, r.transaction_id, r.run_id, r.not_compensated FROM coordination.run_join j JOIN coordination.run r ON r.run_id = j.joined_run_id;

CREATE OR REPLACE VIEW coordination.own_run WITH (security_barrier) AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL::uuid AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated FROM coordination.run r WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0)
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated
FROM coordination.run_join j JOIN coordination.run r ON r.run_id = j.joined_run_id WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0);

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261222011638_NotCompensated', '10.0.15');

SELECT set_config('lock_timeout', '5s', TRUE);

CREATE OR REPLACE VIEW coordination.coord_v1_steps AS
SELECT r.run_id, (s.place - 1)::int AS position, s.step ->> 'id' AS step_id, s.step ->> 'agentType' AS agent_type,
       s.step ->> 'status' AS status, (s.step ->> 'attempt')::int AS attempt, s.step ->> 'reason' AS reason, s.step ->> 'detail' AS detail,
       s.step ->> 'incidentId' AS incident_id, s.step ->> 'waitingOn' AS waiting_on,
       (s.step ->> 'waitEndsAt')::timestamptz AS wait_ends_at, s.step ->> 'questionId' AS question_id, (s.step ->> 'percent')::int AS percent,
       s.step ->> 'note' AS note, (s.step ->> 'completedAs')::int AS completed_as, coalesce((s.step ->> 'inDoubt')::boolean, false) AS in_doubt,
       (s.step ->> 'startedAt')::timestamptz AS started_at, (s.step ->> 'endedAt')::timestamptz AS ended_at,
       (s.step ->> 'sentAt')::timestamptz AS sent_at, (s.step ->> 'waitedMs')::bigint AS waited_ms, (s.step ->> 'workedMs')::bigint AS worked_ms
FROM coordination.run r CROSS JOIN LATERAL (
    SELECT e.step, e.place FROM json_array_elements(r.steps::json) WITH ORDINALITY AS e(step, place)
    WHERE (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR (
        r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)
        AND (strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0 OR (e.step ->> 'questionId' IS NOT NULL AND e.step ->> 'waitingOn' IS NOT NULL)))
    OFFSET 0) AS s
WHERE (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-')
    OR r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people);

CREATE VIEW coordination.own_question WITH (security_barrier) AS
SELECT r.run_id, c.key AS step_id, (c.value -> 'question')::text AS body
FROM coordination.run r CROSS JOIN LATERAL json_each(r.content::json) AS c
WHERE r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)
    AND c.value -> 'question' IS NOT NULL;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261227100100_StepsForPeople', '10.0.15');

SELECT set_config('lock_timeout', '5s', TRUE);
ALTER TABLE coordination.run ADD COLUMN IF NOT EXISTS budgets text;

INSERT INTO coordination.run_chain (run_id, origin_run_id, chain_id, kind, requester, streak, at)
SELECT c.run_id, c.parent_run_id, c.root_run_id, 'child', COALESCE(root.requester, r.requester), 0, r.accepted_at
FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id LEFT JOIN coordination.run root ON root.run_id = c.root_run_id WHERE TRUE ON CONFLICT DO NOTHING;
INSERT INTO coordination.run_chain (run_id, origin_run_id, chain_id, kind, requester, streak, at)
SELECT CAST(h.data::json ->> 'ballot' AS uuid), r.run_id, COALESCE(c.chain_id, r.run_id), 'ballot', COALESCE(c.requester, r.requester), 0, h.at
FROM coordination.run_history h JOIN coordination.run r ON r.run_id = h.run_id LEFT JOIN coordination.run_chain c ON c.run_id = r.run_id
WHERE h.type = 'ballot-opened' ON CONFLICT DO NOTHING;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261227150200_RunBudgets', '10.0.15');

SELECT set_config('lock_timeout', '5s', TRUE);
-- A host that does not know locks raises the version without lock_version, so it cannot change a run that has locks.
ALTER TABLE coordination.run ADD COLUMN IF NOT EXISTS locks text, ADD COLUMN IF NOT EXISTS lock_version integer,
    ADD COLUMN IF NOT EXISTS priority text, ADD COLUMN IF NOT EXISTS fairness_key text, DROP CONSTRAINT IF EXISTS run_with_locks_needs_a_newer_host,
    ADD CONSTRAINT run_with_locks_needs_a_newer_host CHECK (lock_version IS NULL OR lock_version = version) NOT VALID;

-- A transaction inserts a name to serialize its changes with those of others, and deletes it before it commits.
CREATE TABLE coordination.lock_name (tenant text NOT NULL, name text NOT NULL, PRIMARY KEY (tenant, name));

CREATE SEQUENCE coordination.lock_token CACHE 1;

-- One row per name of a request. The step id is empty for the locks of a run.
CREATE TABLE coordination.lock_request (
    run_id uuid NOT NULL, step_id text NOT NULL, undo boolean NOT NULL, name text NOT NULL, asked_at timestamptz NOT NULL, tenant text NOT NULL,
    scope text NOT NULL, path text NOT NULL, width integer NOT NULL, agent_type text, ticket bigint NOT NULL, granted_at timestamptz, closed_until timestamptz,
    released_by text, PRIMARY KEY (run_id, step_id, undo, name, asked_at));
CREATE INDEX ix_lock_request_queue ON coordination.lock_request (tenant, name, ticket) WHERE granted_at IS NULL AND scope = '';
CREATE INDEX ix_lock_request_inside ON coordination.lock_request (tenant, name) WHERE granted_at IS NOT NULL OR scope <> '';

CREATE TABLE coordination.shared_record (
    tenant text NOT NULL, name text COLLATE "C" NOT NULL, version bigint NOT NULL, value text NOT NULL, run_id uuid, step_id text, written_by text NOT NULL,
    written_at timestamptz NOT NULL, replaced_at timestamptz, PRIMARY KEY (tenant, name, version));
CREATE INDEX ix_shared_record_replaced ON coordination.shared_record (replaced_at) WHERE replaced_at IS NOT NULL;
CREATE INDEX ix_shared_record_current ON coordination.shared_record (tenant, name) WHERE replaced_at IS NULL;

CREATE VIEW coordination.coord_v1_locks AS
SELECT tenant, name, run_id, NULLIF(step_id, '') AS step_id, undo AS compensating, agent_type,
       CASE WHEN closed_until IS NOT NULL THEN 'closed' WHEN granted_at IS NULL THEN 'waiting' WHEN path = scope THEN 'inherited' ELSE 'held' END AS state,
       scope <> '' AS nested, CASE WHEN granted_at IS NULL THEN ticket END AS ticket, asked_at, granted_at, closed_until, released_by, scope, path
FROM coordination.lock_request;

CREATE VIEW coordination.coord_v1_records AS
SELECT tenant, name, version, value, run_id, step_id, written_by, written_at, replaced_at FROM coordination.shared_record;

CREATE OR REPLACE VIEW coordination.coord_v1_runs AS
SELECT r.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at,
       r.failed_step, r.compensated, r.outputs, r.transaction_id, NULL::uuid AS joined_run_id, r.not_compensated, COALESCE(r.priority, 'normal') AS priority, r.fairness_key, (r.plan::json -> 'locks')::text AS locks
FROM coordination.run r
UNION ALL
SELECT j.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at,
       r.failed_step, r.compensated, r.outputs, r.transaction_id, r.run_id, r.not_compensated, COALESCE(r.priority, 'normal') AS priority, r.fairness_key, (r.plan::json -> 'locks')::text AS locks
FROM coordination.run_join j JOIN coordination.run r ON r.run_id = j.joined_run_id;

-- Draws first and checks second, so that a worker that takes over later draws a higher token. Returns null if the caller has lost its claim or its lock.
CREATE FUNCTION coordination.fencing_token(of_claim uuid, of_epoch bigint) RETURNS bigint
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    token bigint := nextval('coordination.lock_token');
BEGIN
    -- Only an installation that can have teams has has_claim, so no other login may reach that statement.
    IF left(CAST(SESSION_USER AS text), 5) = 'team-' THEN
        IF NOT EXISTS (SELECT FROM coordination.step_claim c WHERE c.id = of_claim AND coordination.has_claim(c.run_id)) THEN
            RETURN NULL;
        END IF;
    END IF;
    RETURN (SELECT token FROM coordination.step_claim c WHERE c.id = of_claim AND c.epoch = of_epoch AND c.state = 'open'
        AND EXISTS (SELECT FROM coordination.lock_request r
            WHERE r.run_id = c.run_id AND r.step_id IN (c.step_id, '') AND r.granted_at IS NOT NULL AND r.closed_until IS NULL));
END $$;

-- Returns the record's tenant if the login may use the record. For a team, the default tenant means its own, as in its messages.
CREATE FUNCTION coordination.record_check(of_tenant text, of_name text) RETURNS text
    LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF left(CAST(SESSION_USER AS text), 5) = 'team-' THEN
        SELECT t.tenant INTO of_tenant FROM coordination.team t, unnest(string_to_array(t.locks, ',')) prefix
        WHERE t.name = substr(SESSION_USER, 6) AND of_tenant IN (t.tenant, 'default') AND prefix <> '' AND (prefix = '*' OR starts_with(of_name, prefix));
        IF NOT FOUND THEN
            RAISE EXCEPTION 'The team may not use this record.' USING ERRCODE = '42501';
        END IF;
    END IF;
    RETURN of_tenant;
END $$;

CREATE FUNCTION coordination.record_read(of_tenant text, of_name text, below bigint, most integer) RETURNS SETOF coordination.coord_v1_records
    LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT coordination.record_check(of_tenant, of_name);
    SELECT * FROM coordination.coord_v1_records r WHERE r.tenant = (SELECT coordination.record_check(of_tenant, of_name)) AND r.name = of_name AND r.version < below
    ORDER BY r.version DESC LIMIT least(most, 1000)
$$;

-- Writes the next version if the current one is the expected one and nothing holds the name. Returns the version before the call, and the holder.
CREATE FUNCTION coordination.record_put(of_tenant text, of_name text, expected bigint, new_value text, author text, OUT found_version bigint, OUT held_by uuid)
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    of_tenant := coordination.record_check(of_tenant, of_name);
    IF length(of_name) NOT BETWEEN 1 AND 200 OR octet_length(new_value) > 32768 OR CAST(new_value AS json) IS NULL OR length(author) > 200 THEN
        RAISE EXCEPTION 'A record needs a name of 1 to 200 characters and at most 32 KB of JSON.' USING ERRCODE = '22003';
    END IF;
    INSERT INTO coordination.lock_name VALUES (of_tenant, of_name);
    DELETE FROM coordination.lock_name WHERE tenant = of_tenant AND name = of_name;
    SELECT COALESCE(max(version), 0) INTO found_version FROM coordination.shared_record WHERE tenant = of_tenant AND name = of_name;
    SELECT run_id INTO held_by FROM coordination.lock_request
    WHERE tenant = of_tenant AND name = of_name AND granted_at IS NOT NULL AND closed_until IS NULL ORDER BY granted_at LIMIT 1;
    IF found_version = expected AND held_by IS NULL THEN
        UPDATE coordination.shared_record SET replaced_at = clock_timestamp() WHERE tenant = of_tenant AND name = of_name AND version = expected;
        INSERT INTO coordination.shared_record (tenant, name, version, value, written_by, written_at) VALUES (of_tenant, of_name, expected + 1, new_value,
            CASE WHEN left(CAST(SESSION_USER AS text), 5) = 'team-' THEN SESSION_USER || ': ' ELSE '' END || author, clock_timestamp());
    END IF;
END $$;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261228080100_Locks', '10.0.15');

ALTER TABLE coordination.agent_order ADD COLUMN turn_rank integer NOT NULL DEFAULT 2;
ALTER TABLE coordination.agent_order ADD COLUMN tenant text NOT NULL DEFAULT '';
ALTER TABLE coordination.agent_order ADD COLUMN fairness_key text NOT NULL DEFAULT '';
CREATE INDEX ix_agent_order_lane ON coordination.agent_order (agent_type, turn_rank, tenant, fairness_key, created_at) WHERE sent_at IS NULL;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261228080300_CommandLanes', '10.0.15');

CREATE TABLE coordination.run_rerun (
    run_id uuid NOT NULL PRIMARY KEY, source_run_id uuid NOT NULL, original_run_id uuid NOT NULL, from_step text, requested_by text NOT NULL);
CREATE INDEX ix_run_rerun_source ON coordination.run_rerun (source_run_id);
CREATE INDEX ix_run_rerun_original ON coordination.run_rerun (original_run_id);

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261229090200_Reruns', '10.0.15');

ALTER TABLE coordination.agent_type ADD COLUMN mcp_servers text;
ALTER TABLE coordination.agent_instance ADD COLUMN interval_ms bigint;
CREATE TABLE coordination.contract_schema (
    agent_type text NOT NULL, contract text NOT NULL, hash text NOT NULL, input_schema text, output_schema text, build text NOT NULL,
    first_seen_at timestamp with time zone NOT NULL, last_seen_at timestamp with time zone NOT NULL, accepted_at timestamp with time zone,
    PRIMARY KEY (agent_type, contract, hash));
CREATE TABLE coordination.contract_deprecation (
    agent_type text NOT NULL, contract text NOT NULL, deprecated_from timestamp with time zone, retired_from timestamp with time zone, successor text, announced text,
    PRIMARY KEY (agent_type, contract));
CREATE OR REPLACE VIEW coordination.coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at, call_depth, called_runs, mcp_servers FROM coordination.agent_type;
CREATE OR REPLACE VIEW coordination.coord_v1_agents AS
SELECT agent_type, instance, build, contracts, compensates, last_seen_at, interval_ms FROM coordination.agent_instance;
CREATE VIEW coordination.coord_v1_agent_contracts AS
SELECT c.agent_type, c.contract, s.input_schema, s.output_schema, a.announced_at, d.deprecated_from, d.retired_from, d.successor
FROM (SELECT agent_type, contract FROM coordination.agent_contract UNION SELECT agent_type, contract FROM coordination.contract_deprecation) c
LEFT JOIN coordination.contract_deprecation d ON d.agent_type = c.agent_type AND d.contract = c.contract
LEFT JOIN (SELECT agent_type, contract, max(last_seen_at) AS announced_at FROM coordination.contract_schema GROUP BY agent_type, contract) a
    ON a.agent_type = c.agent_type AND a.contract = c.contract
LEFT JOIN coordination.contract_schema s ON s.agent_type = c.agent_type AND s.contract = c.contract AND s.hash = (
    SELECT l.hash FROM coordination.contract_schema l WHERE l.agent_type = c.agent_type AND l.contract = c.contract
        AND l.last_seen_at > a.announced_at - interval '90 seconds'
    ORDER BY l.accepted_at IS NULL, l.accepted_at DESC, l.first_seen_at DESC, l.hash LIMIT 1);

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261229100000_Registry', '10.0.15');
