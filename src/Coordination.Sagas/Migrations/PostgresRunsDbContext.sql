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

-- The events of a run tree, numbered in the order of their commits. The step id is empty for an event of a run.
CREATE TABLE coordination.feed_event (
    root_id uuid NOT NULL, seq bigint NOT NULL, run_id uuid NOT NULL, step_id text NOT NULL, type text NOT NULL, at timestamptz NOT NULL,
    attempt integer, status text, reason text, name text, percent integer, ballot_id uuid, text text, PRIMARY KEY (root_id, seq));
CREATE INDEX ix_feed_event_step ON coordination.feed_event (run_id, step_id, type, seq);
CREATE INDEX ix_feed_event_ballot ON coordination.feed_event (run_id) WHERE type = 'ballot-opened';
CREATE INDEX ix_feed_event_progress ON coordination.feed_event (at) WHERE type = 'progress';

-- The version of a run, and the part of its history, that its feed has.
CREATE TABLE coordination.feed_run (
    run_id uuid PRIMARY KEY, root_id uuid NOT NULL, version integer NOT NULL, status text NOT NULL, voting boolean NOT NULL,
    copied integer NOT NULL, upto integer NOT NULL, due boolean NOT NULL) WITH (fillfactor = 70);
CREATE INDEX ix_feed_run_root ON coordination.feed_run (root_id);

-- The last write of a step's text. The time has no index, so that a write changes no index.
CREATE TABLE coordination.feed_step (
    run_id uuid NOT NULL, step_id text NOT NULL, attempt integer NOT NULL, epoch bigint NOT NULL, number bigint NOT NULL, closed boolean NOT NULL,
    written_at timestamptz NOT NULL, expired boolean NOT NULL, PRIMARY KEY (run_id, step_id)) WITH (fillfactor = 50);
CREATE INDEX ix_feed_step_live ON coordination.feed_step (expired) WHERE NOT expired;

-- Whether the caller is a team. Any other login needs the privilege on the table, so that a role for reports cannot read text.
CREATE FUNCTION coordination.feed_caller_is_team(privilege text) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF left(CAST(SESSION_USER AS text), 5) = 'team-' THEN
        RETURN TRUE;
    ELSIF has_table_privilege(SESSION_USER, 'coordination.feed_event', privilege) THEN
        RETURN FALSE;
    END IF;
    RAISE EXCEPTION 'permission denied for table feed_event' USING ERRCODE = '42501';
END $$;

-- Locks a tree's feed and brings it up to date. It never waits: it returns false if another transaction has the lock. A reader locks only if there is
-- something to copy.
CREATE FUNCTION coordination.feed_copy(p_root uuid, p_writes boolean) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    p_changed boolean; p_voting boolean; p_escalated boolean := FALSE;
BEGIN
    IF NOT p_writes THEN
        SELECT count(*) FILTER (WHERE f.version IS DISTINCT FROM r.version) > 0, count(*) FILTER (WHERE f.voting) > 0 FROM (SELECT p_root AS run_id UNION ALL SELECT c.run_id FROM coordination.run_child c WHERE c.root_run_id = p_root) tree
JOIN coordination.run r ON r.run_id = tree.run_id LEFT JOIN coordination.feed_run f ON f.run_id = r.run_id INTO p_changed, p_voting;
        IF p_voting AND to_regclass('coordination.ballot') IS NOT NULL THEN
            p_escalated := (SELECT EXISTS (SELECT 1 FROM coordination.feed_run f JOIN coordination.feed_event o ON f.root_id = p_root AND f.voting AND o.run_id = f.run_id AND o.type = 'ballot-opened'
JOIN coordination.ballot b ON b.ballot_id = o.ballot_id AND b.status = 'People' JOIN coordination.run r ON r.run_id = f.run_id AND r.tenant = b.tenant
WHERE NOT EXISTS (SELECT 1 FROM coordination.feed_event e WHERE e.run_id = o.run_id AND e.step_id = o.step_id AND e.seq > o.seq
    AND e.type IN ('escalated', 'step-stopped', 'step-failed'))));
        END IF;
        IF NOT (p_changed OR p_escalated) THEN
            RETURN TRUE;
        END IF;
    END IF;
    IF NOT pg_try_advisory_xact_lock(1717921124, hashtext(CAST(p_root AS text))) THEN
        RETURN FALSE;
    END IF;
    SELECT count(*) FILTER (WHERE f.version IS DISTINCT FROM r.version) > 0, count(*) FILTER (WHERE f.voting) > 0 FROM (SELECT p_root AS run_id UNION ALL SELECT c.run_id FROM coordination.run_child c WHERE c.root_run_id = p_root) tree
JOIN coordination.run r ON r.run_id = tree.run_id LEFT JOIN coordination.feed_run f ON f.run_id = r.run_id INTO p_changed, p_voting;
    IF p_changed THEN
        INSERT INTO coordination.feed_run (run_id, root_id, version, status, voting, copied, upto, due)
SELECT r.run_id, p_root, r.version, lower(r.status), r.steps LIKE '%"ballot-wait"%', 0, r.history_count, TRUE
FROM (SELECT p_root AS run_id UNION ALL SELECT c.run_id FROM coordination.run_child c WHERE c.root_run_id = p_root) tree
JOIN coordination.run r ON r.run_id = tree.run_id LEFT JOIN coordination.feed_run f ON f.run_id = r.run_id WHERE f.version IS DISTINCT FROM r.version
ON CONFLICT (run_id) DO UPDATE SET version = excluded.version, status = excluded.status, voting = excluded.voting, upto = excluded.upto, due = TRUE;
        IF (SELECT EXISTS (SELECT 1 FROM coordination.feed_run f JOIN coordination.run_history h ON f.root_id = p_root AND f.due AND h.run_id = f.run_id AND h.seq > f.copied AND h.seq <= f.upto AND h.type IN ('step-completed', 'step-failed', 'step-stopped') JOIN coordination.feed_step s ON s.run_id = h.run_id AND s.step_id = h.step_id)) THEN
            INSERT INTO coordination.feed_event (root_id, seq, run_id, step_id, type, at, name, text)
SELECT p_root, COALESCE((SELECT max(e.seq) FROM coordination.feed_event e WHERE e.root_id = p_root), 0) + row_number() OVER (ORDER BY n.at, n.run_id, n.step_id, n.name), n.run_id, n.step_id, n.type, n.at, n.name, n.text
FROM (
    SELECT DISTINCT w.run_id, w.step_id, w.at, e.name, CASE WHEN w.stale THEN 'replaced' ELSE 'dropped' END AS type, CASE WHEN w.stale THEN '' END AS text
    FROM (
        SELECT h.run_id, h.step_id, h.at, s.closed,
            h.type = 'step-completed' AND (s.attempt <> h.attempt OR EXISTS (SELECT 1 FROM coordination.step_claim c WHERE c.run_id = s.run_id AND c.step_id = s.step_id AND c.attempt = s.attempt AND NOT c.compensating AND c.epoch > s.epoch)) AS stale
        FROM coordination.feed_run f JOIN coordination.run_history h ON f.root_id = p_root AND f.due AND h.run_id = f.run_id AND h.seq > f.copied AND h.seq <= f.upto AND h.type IN ('step-completed', 'step-failed', 'step-stopped') JOIN coordination.feed_step s ON s.run_id = h.run_id AND s.step_id = h.step_id) w
    LEFT JOIN coordination.feed_event e ON w.stale AND e.run_id = w.run_id AND e.step_id = w.step_id AND e.type IN ('text', 'replaced', 'dropped', 'expired') AND e.name IS NOT NULL
    WHERE CASE WHEN w.stale THEN e.name IS NOT NULL ELSE NOT w.closed END) n;
        END IF;
        INSERT INTO coordination.feed_event (root_id, seq, run_id, step_id, type, at, attempt, status, reason, name, text, percent, ballot_id)
SELECT p_root, COALESCE((SELECT max(e.seq) FROM coordination.feed_event e WHERE e.root_id = p_root), 0) + row_number() OVER (ORDER BY n.turn, n.run_id, n.entry, n.part, n.step_id),
    n.run_id, n.step_id, n.type, n.at, n.attempt, n.status, n.reason, n.name, n.text, n.percent, n.ballot_id
FROM (
    SELECT u.*, max(u.place) OVER (PARTITION BY u.run_id ORDER BY u.entry, u.part) AS turn
    FROM (
SELECT h.run_id, h.seq AS entry, 0 AS part, h.at AS place, COALESCE(h.step_id, '') AS step_id, h.type, h.at, h.attempt,
    CASE h.type WHEN 'accepted' THEN 'running' WHEN 'ended' THEN (CAST(h.data AS json) ->> 'status')
        WHEN 'step-dispatched' THEN 'dispatched' WHEN 'step-suspended' THEN 'suspended' WHEN 'step-resumed' THEN 'resumed'
        WHEN 'step-retry' THEN 'retry-wait' WHEN 'question-asked' THEN 'input-wait' WHEN 'ballot-opened' THEN 'ballot-wait'
        WHEN 'step-completed' THEN 'done' WHEN 'step-reused' THEN 'done' WHEN 'step-failed' THEN 'failed' WHEN 'step-skipped' THEN 'skipped'
        WHEN 'step-stopped' THEN 'cancelled' WHEN 'step-compensating' THEN 'compensating' WHEN 'compensation-retry' THEN 'compensation-wait'
        WHEN 'step-compensated' THEN 'compensated' WHEN 'compensation-failed' THEN 'compensation-failed' END AS status,
    (CAST(h.data AS json) ->> 'reason') AS reason, CASE WHEN h.type = 'accepted' THEN (CAST(h.data AS json) ->> 'plan') END AS name, CAST(NULL AS text) AS text,
    CAST(NULL AS integer) AS percent,
    CASE WHEN h.type = 'ballot-opened' THEN CAST((CAST(h.data AS json) ->> 'ballot') AS uuid) END AS ballot_id
FROM coordination.feed_run f JOIN coordination.run_history h ON f.root_id = p_root AND f.due AND h.run_id = f.run_id AND h.seq > f.copied AND h.seq <= f.upto
 UNION ALL 
SELECT h.run_id, h.seq, 1, h.at, h.step_id, 'question', h.at, h.attempt, 'input-wait', NULL, (CAST(h.data AS json) ->> 'question'),
    COALESCE(c.value -> 'question' ->> 'fullText', c.value -> 'question' ->> 'question'), NULL, NULL
FROM coordination.feed_run f JOIN coordination.run_history h ON f.root_id = p_root AND f.due AND h.run_id = f.run_id AND h.seq > f.copied AND h.seq <= f.upto AND h.type = 'question-asked' JOIN coordination.run r ON r.run_id = h.run_id CROSS JOIN json_each(CAST(r.content AS json)) c
WHERE c.key = h.step_id AND CAST(c.value -> 'question' ->> 'attempt' AS integer) = h.attempt
 UNION ALL 
SELECT p.run_id, COALESCE(h.seq, p.upto + 1), -1, COALESCE(h.at, CAST('infinity' AS timestamptz)), p.step_id, 'progress', COALESCE(h.at, clock_timestamp()), p.attempt,
    NULL, NULL, NULL, p.note, p.percent, NULL
FROM (
    SELECT f.run_id, f.copied, f.upto, s.value ->> 'id' AS step_id, s.value ->> 'status' IN ('dispatched', 'compensating') AS running,
        CAST(s.value ->> 'attempt' AS integer) AS attempt, s.value ->> 'note' AS note, CAST(s.value ->> 'percent' AS integer) AS percent
    FROM coordination.feed_run f JOIN coordination.run r ON f.root_id = p_root AND f.due AND r.run_id = f.run_id AND r.version = f.version
        AND (r.steps LIKE '%"percent":%' OR r.steps LIKE '%"note":%')
    CROSS JOIN json_array_elements(CAST(r.steps AS json)) s
    WHERE s.value -> 'wait' IS NULL AND (s.value -> 'percent' IS NOT NULL OR s.value -> 'note' IS NOT NULL)) p
LEFT JOIN coordination.run_history h ON h.run_id = p.run_id AND h.seq = CASE WHEN NOT p.running THEN (
    SELECT max(x.seq) FROM coordination.run_history x WHERE x.run_id = p.run_id AND x.seq > p.copied AND x.seq <= p.upto AND x.step_id = p.step_id
        AND x.type IN ('step-completed', 'step-failed', 'step-stopped', 'step-retry', 'question-asked', 'step-compensated')) END
WHERE (p.running OR h.seq IS NOT NULL) AND NOT EXISTS (
    SELECT 1 FROM (SELECT e.attempt, e.percent, e.text FROM coordination.feed_event e
        WHERE e.run_id = p.run_id AND e.step_id = p.step_id AND e.type = 'progress' ORDER BY e.seq DESC LIMIT 1) shown
    WHERE shown.attempt = p.attempt AND shown.percent IS NOT DISTINCT FROM p.percent AND (p.note IS NULL OR shown.text = p.note))
 UNION ALL 
SELECT f.run_id, f.upto + 1, 0, CAST('infinity' AS timestamptz), '', 'ending', clock_timestamp(), NULL, f.status, NULL, NULL, NULL, NULL, NULL
FROM coordination.feed_run f WHERE f.root_id = p_root AND f.due AND f.status IN ('cancelling', 'compensating')
    AND NOT EXISTS (SELECT 1 FROM coordination.feed_event e WHERE e.run_id = f.run_id AND e.step_id = '' AND e.type = 'ending' AND e.status = f.status)
) u
    WHERE u.status IS NOT NULL OR u.type = 'progress') n;
        UPDATE coordination.feed_run SET copied = upto, due = FALSE WHERE root_id = p_root AND due;
    END IF;
    IF (p_changed OR p_voting) AND to_regclass('coordination.ballot') IS NOT NULL THEN
        INSERT INTO coordination.feed_event (root_id, seq, run_id, step_id, type, at, status, text, ballot_id)
SELECT p_root, COALESCE((SELECT max(e.seq) FROM coordination.feed_event e WHERE e.root_id = p_root), 0) + row_number() OVER (ORDER BY o.seq), o.run_id, o.step_id, 'escalated', clock_timestamp(), 'ballot-wait', b.question, b.ballot_id
FROM coordination.feed_run f JOIN coordination.feed_event o ON f.root_id = p_root AND f.voting AND o.run_id = f.run_id AND o.type = 'ballot-opened'
JOIN coordination.ballot b ON b.ballot_id = o.ballot_id AND b.status = 'People' JOIN coordination.run r ON r.run_id = f.run_id AND r.tenant = b.tenant
WHERE NOT EXISTS (SELECT 1 FROM coordination.feed_event e WHERE e.run_id = o.run_id AND e.step_id = o.step_id AND e.seq > o.seq
    AND e.type IN ('escalated', 'step-stopped', 'step-failed'));
    END IF;
    RETURN TRUE;
END $$;

-- For each run that the caller may see: a row with the run and the number of its tree's last event, and then the events after the position.
CREATE FUNCTION coordination.feed_read(p_runs uuid[], p_positions bigint[])
    RETURNS TABLE (seq bigint, run_id uuid, step_id text, type text, at timestamptz, status text, reason text, name text, text text, percent integer,
        ballot_id uuid, request integer)
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET plan_cache_mode = force_generic_plan SET jit = off SET lock_timeout = '1s'
    SET enable_seqscan = off SET enable_bitmapscan = off SET enable_hashjoin = off SET enable_mergejoin = off AS $$
#variable_conflict use_column
DECLARE
    p_is_team boolean := coordination.feed_caller_is_team('SELECT');
    p_for_people boolean := NOT p_is_team OR EXISTS (SELECT FROM coordination.team t WHERE t.name = substr(SESSION_USER, 6) AND t.for_people);
    p_copied uuid[] := ARRAY[]::uuid[];
    p_watched uuid; p_after bigint; p_run uuid; p_root uuid; p_head bigint;
BEGIN
    FOR p_request IN 1 .. least(cardinality(p_runs), 200) LOOP
        p_watched := p_runs[p_request];
        p_after := p_positions[p_request];
        SELECT r.run_id, COALESCE(c.root_run_id, r.run_id),
    COALESCE((SELECT max(e.seq) FROM coordination.feed_event e WHERE e.root_id = COALESCE(c.root_run_id, r.run_id)), 0)
FROM coordination.run r LEFT JOIN coordination.run_child c ON c.run_id = r.run_id
WHERE (NOT p_is_team OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0) AND r.run_id = COALESCE(
    (SELECT own.run_id FROM coordination.run own WHERE own.run_id = p_watched), (SELECT j.joined_run_id FROM coordination.run_join j WHERE j.run_id = p_watched)) INTO p_run, p_root, p_head;
        CONTINUE WHEN NOT FOUND;
        IF p_root <> ALL (p_copied) THEN
            p_copied := p_copied || p_root;
            PERFORM coordination.feed_copy(p_root, FALSE);
            p_head := COALESCE((SELECT max(e.seq) FROM coordination.feed_event e WHERE e.root_id = p_root), 0);
        END IF;
        seq := p_head; run_id := p_run; request := p_request;
        RETURN NEXT;
        IF p_head > p_after THEN
            RETURN QUERY SELECT page.*, p_request FROM (WITH RECURSIVE below (run_id, accepted_at) AS (
    SELECT r.run_id, r.accepted_at FROM coordination.run r WHERE r.run_id = p_run
    UNION
    -- An older run is the child of a deleted run that had the same id.
    SELECT r.run_id, r.accepted_at FROM below JOIN coordination.run_child c ON c.parent_run_id = below.run_id
    JOIN coordination.run r ON r.run_id = c.run_id AND r.accepted_at >= below.accepted_at - interval '1 hour')
SELECT p.seq, p.run_id, p.step_id, p.type, p.at, p.status, p.reason, p.name, p.text, p.percent, p.ballot_id
FROM (
    SELECT q.*, sum(q.size) OVER (ORDER BY q.seq) - q.size AS preceding_size
    FROM (SELECT e.*, COALESCE(octet_length(e.text), 0) AS size FROM coordination.feed_event e
        WHERE e.root_id = p_root AND e.seq > p_after AND (p_for_people OR e.type NOT IN ('question', 'escalated')) AND (e.run_id = p_run OR e.run_id IN (SELECT below.run_id FROM below))
        ORDER BY e.seq LIMIT 200) q) p
WHERE p.preceding_size < 262144 ORDER BY p.seq) page;
        END IF;
    END LOOP;
END $$;

-- Returns the claims whose feed another transaction has locked. It ignores a write that is malformed or has no open claim of the caller.
CREATE FUNCTION coordination.feed_write(p_writes text) RETURNS SETOF uuid LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET plan_cache_mode = force_generic_plan SET jit = off SET lock_timeout = '1s'
    SET enable_seqscan = off SET enable_bitmapscan = off SET enable_hashjoin = off SET enable_mergejoin = off AS $$
DECLARE
    p_is_team boolean := coordination.feed_caller_is_team('INSERT');
    p_locked uuid[] := ARRAY[]::uuid[];
    p_busy uuid[] := ARRAY[]::uuid[];
    p_claim uuid; p_epoch bigint; p_number bigint; p_type text; p_name text; p_text text; p_root uuid; p_run uuid; p_step text; p_attempt integer;
BEGIN
    FOR p_claim, p_epoch, p_number, p_type, p_name, p_text IN
        SELECT w.claim, w.epoch, w.number, w.type, w.name, w.text
        FROM json_to_recordset(CAST(p_writes AS json)) AS w(claim uuid, epoch bigint, number bigint, type text, name text, text text)
        WHERE w.number > 0 AND CASE WHEN w.type IN ('text', 'replaced') THEN length(w.name) BETWEEN 1 AND 100 AND length(w.text) <= 262144
            ELSE w.type IN ('open', 'close', 'dropped') AND w.text IS NULL AND COALESCE(length(w.name), 1) BETWEEN 1 AND 100 END
    LOOP
        SELECT COALESCE(tree.root_run_id, c.run_id), c.run_id, c.step_id, c.attempt
FROM coordination.step_claim c LEFT JOIN coordination.run_child tree ON tree.run_id = c.run_id
WHERE c.id = p_claim AND c.epoch = p_epoch AND c.state = 'open' AND NOT c.compensating AND (NOT p_is_team OR EXISTS (SELECT FROM coordination.team t
    WHERE t.name = substr(SESSION_USER, 6) AND t.tenant = c.tenant AND c.agent_type = ANY (string_to_array(t.agents, ',')))) INTO p_root, p_run, p_step, p_attempt;
        CONTINUE WHEN NOT FOUND;
        IF p_root <> ALL (p_locked) THEN
            IF p_root = ANY (p_busy) THEN
                RETURN NEXT p_claim;
                CONTINUE;
            ELSIF NOT coordination.feed_copy(p_root, TRUE) THEN
                p_busy := p_busy || p_root;
                RETURN NEXT p_claim;
                CONTINUE;
            END IF;
            p_locked := p_locked || p_root;
        END IF;
        INSERT INTO coordination.feed_step AS s (run_id, step_id, attempt, epoch, number, closed, written_at, expired)
SELECT p_run, p_step, p_attempt, p_epoch, p_number, p_type = 'close', clock_timestamp(), FALSE
WHERE p_attempt = (SELECT e.attempt FROM coordination.feed_event e WHERE e.run_id = p_run AND e.step_id = p_step AND e.type = 'step-dispatched' ORDER BY e.seq DESC LIMIT 1)
    AND NOT EXISTS (SELECT 1 FROM coordination.feed_event e WHERE e.run_id = p_run AND e.step_id = p_step AND e.type IN ('step-completed', 'step-failed', 'step-stopped'))
ON CONFLICT (run_id, step_id) DO UPDATE
SET attempt = excluded.attempt, epoch = excluded.epoch, number = excluded.number, closed = excluded.closed, written_at = excluded.written_at, expired = FALSE
WHERE (s.attempt, s.epoch, s.number) < (excluded.attempt, excluded.epoch, excluded.number);
        CONTINUE WHEN NOT FOUND OR p_type IN ('open', 'close');
        IF p_type = 'replaced' THEN
            DELETE FROM coordination.feed_event WHERE run_id = p_run AND step_id = p_step AND type IN ('text', 'replaced', 'dropped', 'expired') AND name = p_name AND seq < (
    SELECT max(e.seq) FROM coordination.feed_event e WHERE e.run_id = p_run AND e.step_id = p_step AND e.type = 'replaced' AND e.name = p_name);
        END IF;
        INSERT INTO coordination.feed_event (root_id, seq, run_id, step_id, type, at, name, text) VALUES (p_root, COALESCE((SELECT max(e.seq) FROM coordination.feed_event e WHERE e.root_id = p_root), 0) + 1, p_run, p_step, p_type, clock_timestamp(), p_name, p_text);
    END LOOP;
END $$;

CREATE FUNCTION coordination.feed_texts(p_claim uuid, p_epoch bigint) RETURNS TABLE (type text, name text, text text)
    LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET plan_cache_mode = force_generic_plan SET jit = off SET lock_timeout = '1s'
    SET enable_seqscan = off SET enable_bitmapscan = off SET enable_hashjoin = off SET enable_mergejoin = off AS $$
DECLARE
    p_is_team boolean := coordination.feed_caller_is_team('SELECT');
    p_root uuid; p_run uuid; p_step text; p_attempt integer;
BEGIN
    SELECT COALESCE(tree.root_run_id, c.run_id), c.run_id, c.step_id, c.attempt
FROM coordination.step_claim c LEFT JOIN coordination.run_child tree ON tree.run_id = c.run_id
WHERE c.id = p_claim AND c.epoch = p_epoch AND c.state = 'open' AND NOT c.compensating AND (NOT p_is_team OR EXISTS (SELECT FROM coordination.team t
    WHERE t.name = substr(SESSION_USER, 6) AND t.tenant = c.tenant AND c.agent_type = ANY (string_to_array(t.agents, ',')))) INTO p_root, p_run, p_step, p_attempt;
    IF FOUND THEN
        RETURN QUERY SELECT e.type, e.name, e.text FROM coordination.feed_event e WHERE e.run_id = p_run AND e.step_id = p_step AND e.type IN ('text', 'replaced', 'dropped', 'expired') ORDER BY e.seq;
    END IF;
END $$;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261229200100_LiveFeed', '10.0.15');

SELECT set_config('lock_timeout', '5s', TRUE);
ALTER TABLE coordination.run ADD COLUMN IF NOT EXISTS tree_root_id uuid;

CREATE TABLE coordination.run_message (
    seq bigint GENERATED ALWAYS AS IDENTITY, run_id uuid NOT NULL, id text NOT NULL, name text NOT NULL, bytes integer NOT NULL, sent_at timestamptz NOT NULL,
    sent_by text, tenant text, early boolean NOT NULL, read_at timestamptz, read_by text, problem text, payload text NOT NULL, PRIMARY KEY (run_id, id));
CREATE INDEX ix_run_message_unread ON coordination.run_message (run_id, name, seq) WHERE read_at IS NULL;
CREATE INDEX ix_run_message_early ON coordination.run_message (sent_at) WHERE early;

-- Stores a message and wakes the steps that wait for its name. Only a host may name a team and a tenant.
CREATE FUNCTION coordination.message_send(of_run uuid, of_id text, of_name text, new_payload text, if_early boolean DEFAULT FALSE, as_team text DEFAULT NULL,
    of_tenant text DEFAULT NULL, OUT outcome text, OUT is_repeat boolean, OUT was_read_at timestamptz, OUT was_problem text, OUT run_status text)
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    r record;
    earlier record;
BEGIN
    is_repeat := FALSE;
    IF left(CAST(SESSION_USER AS text), 5) = 'team-' THEN
        as_team := SESSION_USER;
        of_tenant := NULL;
    ELSIF NOT has_table_privilege(SESSION_USER, 'coordination.run_message', 'INSERT') THEN
        RAISE insufficient_privilege USING MESSAGE = 'Only a team, or who may insert into coordination.run_message, may send a message.';
    END IF;
    IF (of_name ~ '^[a-z0-9_-]{1,64}$' AND of_id ~ '^[ -~]{1,100}$' AND new_payload IS NOT NULL AND of_run IS NOT NULL) IS NOT TRUE THEN
        RAISE invalid_parameter_value USING MESSAGE = 'A message needs a run, a name of 1 to 64 characters from a-z, 0-9, - and _, a printable id of 1 to 100, and a payload.';
    ELSIF octet_length(new_payload) > 65536 THEN
        outcome := 'too-large';
        RETURN;
    END IF;

    of_run := COALESCE((SELECT j.joined_run_id FROM coordination.run_join j WHERE j.run_id = of_run), of_run);
    -- Orders the run's messages, and excludes message_next until the commit. Each later statement sees what was committed before.
    PERFORM pg_advisory_xact_lock(hashtextextended('message ' || of_run, 0));
    SELECT x.tenant, x.status, x.ended_at, x.watched_by INTO r FROM coordination.run x WHERE x.run_id = of_run;
    outcome := CASE WHEN FOUND THEN 'stored' ELSE 'early' END;
    IF outcome = 'stored' THEN
        IF r.tenant <> of_tenant THEN
            outcome := 'unknown-run';
            RETURN;
        ELSIF as_team IS NOT NULL AND NOT EXISTS (SELECT FROM coordination.team t WHERE t.name = substr(as_team, 6) AND t.tenant = r.tenant
            AND (t.for_people OR strpos(r.watched_by, chr(10) || as_team || chr(10)) > 0)) THEN
            outcome := CASE WHEN left(CAST(SESSION_USER AS text), 5) = 'team-' THEN 'unknown-run' ELSE 'not-allowed' END;
            RETURN;
        END IF;
        DELETE FROM coordination.run_message m WHERE m.run_id = of_run AND NOT (NOT m.early OR (COALESCE(m.tenant, r.tenant) = r.tenant AND (m.sent_by IS NULL OR strpos(COALESCE(r.watched_by, ''), chr(10) || m.sent_by || chr(10)) > 0)));
    END IF;

    SELECT m.name = of_name AND m.payload = new_payload AND (outcome = 'stored' OR m.sent_by IS NOT DISTINCT FROM as_team) AS is_same, m.read_at, m.problem
    INTO earlier FROM coordination.run_message m WHERE m.run_id = of_run AND m.id = of_id;
    IF FOUND AND earlier.is_same THEN
        is_repeat := TRUE;
        was_read_at := earlier.read_at;
        was_problem := earlier.problem;
    ELSIF FOUND THEN
        outcome := 'id-conflict';
    ELSIF outcome = 'early' AND if_early IS NOT TRUE THEN
        outcome := 'unknown-run';
    ELSIF r.ended_at IS NOT NULL THEN
        outcome := 'run-ended';
        run_status := lower(r.status);
    ELSIF (SELECT count(*) >= 10000 OR sum(m.bytes) + octet_length(new_payload) > 16777216 FROM coordination.run_message m WHERE m.run_id = of_run) THEN
        outcome := 'too-many';
    ELSE
        INSERT INTO coordination.run_message (run_id, id, name, bytes, sent_at, sent_by, tenant, early, payload)
        VALUES (of_run, of_id, of_name, octet_length(new_payload), clock_timestamp(), as_team, of_tenant, outcome = 'early', new_payload);
        -- A host that only orchestrates runs need not have the workers' tables. The run may have started since it was looked up.
        IF to_regclass('coordination.effect_journal') IS NOT NULL THEN
            UPDATE coordination.step_claim c SET wakes = c.wakes + 1, expires_at = CASE WHEN c.owner IS NULL THEN clock_timestamp() ELSE c.expires_at END
            WHERE c.run_id = of_run AND c.state = 'open' AND (c.owner IS NOT NULL OR (c.needs_contract IS NULL AND c.needs_definition IS NULL))
                AND c.step_id IN (SELECT j.step_id FROM coordination.effect_journal j WHERE j.run_id = of_run AND j.tool = 'await:' || of_name);
        END IF;
    END IF;
END $$;

-- The oldest unread message of a name in the claim's run. A sender either has committed before this check, or will see the wait that the step journaled before it.
CREATE FUNCTION coordination.message_next(of_claim uuid, of_name text) RETURNS TABLE (id text, payload text, sent_at timestamptz)
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    claim record;
BEGIN
    SELECT c.run_id, c.step_id INTO claim FROM coordination.step_claim c
    WHERE c.id = of_claim AND c.state = 'open' AND strpos(c.step_id, '~') = 0 AND CASE WHEN left(CAST(SESSION_USER AS text), 5) = 'team-'
        THEN EXISTS (SELECT FROM coordination.team t
            WHERE t.name = substr(SESSION_USER, 6) AND t.tenant = c.tenant AND c.agent_type = ANY (string_to_array(t.agents || ',' || t.voters, ',')))
        ELSE has_table_privilege(SESSION_USER, 'coordination.run_message', 'UPDATE') END;
    IF FOUND THEN
        PERFORM pg_advisory_xact_lock_shared(hashtextextended('message ' || claim.run_id, 0));
        RETURN QUERY SELECT m.id, m.payload, m.sent_at FROM coordination.run_message m JOIN coordination.run r ON r.run_id = m.run_id
            WHERE m.run_id = claim.run_id AND m.name = of_name AND m.read_at IS NULL AND (NOT m.early OR (COALESCE(m.tenant, r.tenant) = r.tenant AND (m.sent_by IS NULL OR strpos(COALESCE(r.watched_by, ''), chr(10) || m.sent_by || chr(10)) > 0))) ORDER BY m.seq LIMIT 1;
    END IF;
END $$;

-- Marks a message as read by the claim's step, or fails the transaction that would journal it a second time.
CREATE FUNCTION coordination.message_take(of_claim uuid, of_id text, new_problem text) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    claim record;
BEGIN
    SELECT c.run_id, c.step_id INTO claim FROM coordination.step_claim c
    WHERE c.id = of_claim AND c.state = 'open' AND strpos(c.step_id, '~') = 0 AND CASE WHEN left(CAST(SESSION_USER AS text), 5) = 'team-'
        THEN EXISTS (SELECT FROM coordination.team t
            WHERE t.name = substr(SESSION_USER, 6) AND t.tenant = c.tenant AND c.agent_type = ANY (string_to_array(t.agents || ',' || t.voters, ',')))
        ELSE has_table_privilege(SESSION_USER, 'coordination.run_message', 'UPDATE') END;
    UPDATE coordination.run_message m SET read_at = clock_timestamp(), read_by = claim.step_id, problem = left(new_problem, 500)
    WHERE m.run_id = claim.run_id AND m.id = of_id AND m.read_at IS NULL;
    IF NOT FOUND THEN
        RAISE no_data_found USING MESSAGE = 'The message was read by another step.';
    END IF;
END $$;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261229200200_Messages', '10.0.15');

CREATE TABLE coordination.schedule (
    id uuid NOT NULL PRIMARY KEY, tenant text COLLATE "C" NOT NULL, name text COLLATE "C" NOT NULL,
    cron text NOT NULL, zone text NOT NULL, overlap text NOT NULL, catch_up_ms bigint NOT NULL, deadline_ms bigint,
    priority text, fairness_key text, plan_name text NOT NULL, plan text NOT NULL,
    next_at timestamptz, handled_at timestamptz, paused boolean NOT NULL DEFAULT FALSE,
    skipped bigint NOT NULL DEFAULT 0, missed bigint NOT NULL DEFAULT 0, error text,
    last_run_id uuid, last_run_at timestamptz, last_submitted_at timestamptz, deleted_at timestamptz);
CREATE UNIQUE INDEX ix_schedule_name ON coordination.schedule (tenant, name);
CREATE INDEX ix_schedule_next ON coordination.schedule (next_at) WHERE next_at IS NOT NULL;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261229200300_Schedules', '10.0.15');

-- Whether the host has dispatched a step or compensation of the run, or of a run below it, to one of the agent types.
-- It reads the history, which only hosts write and which outlasts the step: the step's result may overtake its message.
CREATE FUNCTION coordination.works_for_run(of_run uuid, agent_types text[]) RETURNS boolean LANGUAGE plpgsql STABLE SET jit = off AS $$
BEGIN
    RETURN EXISTS (
        WITH RECURSIVE tree (run_id) AS (SELECT of_run UNION SELECT c.run_id FROM tree JOIN coordination.run_child c ON c.parent_run_id = tree.run_id)
        SELECT FROM tree CROSS JOIN LATERAL (
            SELECT FROM coordination.run r, json_array_elements(r.plan::json -> 'steps') AS s(step),
                LATERAL (VALUES ('step-dispatched', s.step ->> 'agentType'), ('step-compensating', s.step -> 'compensation' ->> 'agentType')) AS work(type, agent_type)
            WHERE r.run_id = tree.run_id AND work.agent_type = ANY (agent_types)
                AND EXISTS (SELECT FROM coordination.run_history h WHERE h.run_id = r.run_id AND h.step_id = s.step ->> 'id' AND h.type = work.type)
            LIMIT 1) AS dispatched);
END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('UPDATE', 'step_claim');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.fencing_token'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('SELECT', 'shared_record', 'coord_v1_records');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.record_check'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('INSERT', 'shared_record');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.record_put'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('INSERT', 'run_message');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.message_send'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('UPDATE', 'run_message');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.message_next'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s$coordination.require_right('UPDATE', 'run_message');$s$ || prosrc || CASE lanname WHEN 'sql' THEN '' ELSE '; END' END)
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.message_take'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    replace(prosrc, $s$RETURN TRUE;$s$, $s$PERFORM coordination.require_right(privilege, 'feed_event'); RETURN TRUE;$s$))
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.feed_caller_is_team'::regproc); END $$;

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    replace(prosrc, $s$as_team || chr(10)) > 0$s$, $s$as_team || chr(10)) > 0 OR coordination.works_for_run(of_run, string_to_array(t.agents || ',' || t.voters, ','))$s$))
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.message_send'::regproc); END $$;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261229220100_RunCallerRights', '10.0.15');

CREATE TABLE coordination.run_label (
    run_id uuid NOT NULL, label text NOT NULL, tenant text NOT NULL, kind text NOT NULL, run_ended_at timestamp with time zone,
    PRIMARY KEY (run_id, label));
CREATE INDEX ix_run_label_label ON coordination.run_label (label);
CREATE INDEX ix_run_label_retired ON coordination.run_label (run_ended_at) WHERE run_ended_at IS NOT NULL;

CREATE OR REPLACE VIEW coordination.own_run WITH (security_barrier) AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL::uuid AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND strpos(r.steps, '"missing":') > 0 THEN (SELECT json_agg(m.entry)::text FROM (
           SELECT (s.step ->> 'id') || ': ' || w.what AS entry
           FROM json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place),
                json_array_elements_text(s.step -> 'missing') WITH ORDINALITY AS w(what, place)
           ORDER BY s.place, w.place LIMIT 100) m) END AS missing FROM coordination.run r WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0)
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND strpos(r.steps, '"missing":') > 0 THEN (SELECT json_agg(m.entry)::text FROM (
           SELECT (s.step ->> 'id') || ': ' || w.what AS entry
           FROM json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place),
                json_array_elements_text(s.step -> 'missing') WITH ORDINALITY AS w(what, place)
           ORDER BY s.place, w.place LIMIT 100) m) END AS missing
FROM coordination.run_join j JOIN coordination.run r ON r.run_id = j.joined_run_id WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0);

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261231050000_Labels', '10.0.15');

SELECT set_config('lock_timeout', '5s', TRUE);

CREATE VIEW coordination.own_child_run WITH (security_barrier) AS
SELECT c.run_id, c.parent_run_id, c.root_run_id FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id
WHERE r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people);

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261231050700_ChildRunsForPeople', '10.0.15');

CREATE TABLE coordination.run_step (
    run_id uuid NOT NULL, step_id text NOT NULL, position integer NOT NULL, state text NOT NULL, content text,
    PRIMARY KEY (run_id, step_id));

-- A database with runs may still have hosts of an earlier release, which cannot read a split run.
CREATE TABLE coordination.pending_upgrade (feature text NOT NULL PRIMARY KEY);
INSERT INTO coordination.pending_upgrade (feature) SELECT 'split-runs' WHERE EXISTS (SELECT FROM coordination.run);

CREATE VIEW coordination.whole_run AS
SELECT r.run_id, r.version, r.status, r.tenant, r.requester, r.business_scope, r.name, r.plan_hash, r.plan,
       r.accepted_at, r.deadline_at, r.ended_at, r.reason, r.failed_step, r.ending, r.history_count, r.compensated, r.outputs,
       r.transaction_id, r.hops, r.trace_parent, r.parent_call, r.parent_run_id, r.parent_step_id, r.stood_until, r.watched_by, r.not_compensated,
       r.budgets, r.locks, r.priority, r.fairness_key, r.tree_root_id,
       CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '[' || string_agg(s.state, ',' ORDER BY s.position) || ']'
           FROM coordination.run_step s WHERE s.run_id = r.run_id) ELSE r.steps END AS steps,
       CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '{' || string_agg(to_json(s.step_id)::text || ':' || s.content, ',' ORDER BY s.position) || '}'
           FROM coordination.run_step s WHERE s.run_id = r.run_id) ELSE r.content END AS content
FROM coordination.run r;

SELECT set_config('lock_timeout', '5s', TRUE);

CREATE OR REPLACE VIEW coordination.coord_v1_steps AS
SELECT r.run_id, (s.place - 1)::int AS position, s.step ->> 'id' AS step_id, s.step ->> 'agentType' AS agent_type,
       s.step ->> 'status' AS status, (s.step ->> 'attempt')::int AS attempt, s.step ->> 'reason' AS reason, s.step ->> 'detail' AS detail,
       s.step ->> 'incidentId' AS incident_id, s.step ->> 'waitingOn' AS waiting_on,
       (s.step ->> 'waitEndsAt')::timestamptz AS wait_ends_at, s.step ->> 'questionId' AS question_id, (s.step ->> 'percent')::int AS percent,
       s.step ->> 'note' AS note, (s.step ->> 'completedAs')::int AS completed_as, coalesce((s.step ->> 'inDoubt')::boolean, false) AS in_doubt,
       (s.step ->> 'startedAt')::timestamptz AS started_at, (s.step ->> 'endedAt')::timestamptz AS ended_at,
       (s.step ->> 'sentAt')::timestamptz AS sent_at, (s.step ->> 'waitedMs')::bigint AS waited_ms, (s.step ->> 'workedMs')::bigint AS worked_ms
FROM coordination.whole_run r CROSS JOIN LATERAL (
    SELECT e.step, e.place FROM json_array_elements(r.steps::json) WITH ORDINALITY AS e(step, place)
    WHERE (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR (
        r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)
        AND (strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0 OR (e.step ->> 'questionId' IS NOT NULL AND e.step ->> 'waitingOn' IS NOT NULL)))
    OFFSET 0) AS s
WHERE (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-')
    OR r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people);

CREATE OR REPLACE VIEW coordination.own_question WITH (security_barrier) AS
SELECT r.run_id, c.key AS step_id, (c.value -> 'question')::text AS body
FROM coordination.whole_run r CROSS JOIN LATERAL json_each(r.content::json) AS c
WHERE r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)
    AND c.value -> 'question' IS NOT NULL;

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

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    replace(prosrc, $s$JOIN coordination.run r ON$s$, $s$JOIN coordination.whole_run r ON$s$))
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.feed_copy'::regproc); END $$;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261231090000_SplitRuns', '10.0.15');

CREATE OR REPLACE FUNCTION coordination.run_history_is_append_only() RETURNS trigger LANGUAGE plpgsql AS $$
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
END $$;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261231130100_ErasableHistory', '10.0.15');

CREATE INDEX ix_shared_record_run_id ON coordination.shared_record (run_id) WHERE run_id IS NOT NULL;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261231131200_RecordsByRun', '10.0.15');

CREATE TABLE coordination.run_reservation (
    run_id uuid NOT NULL, team text NOT NULL, refusals integer NOT NULL, plan_hash text NOT NULL, at timestamptz NOT NULL,
    PRIMARY KEY (run_id, team, refusals));
CREATE INDEX ix_run_reservation_at ON coordination.run_reservation (at);

-- Each rejection or dead letter of a submission frees the id, because later submitters count one more refusal.
CREATE FUNCTION coordination.reserve_run(of_run uuid, of_plan text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off AS $$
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
END $$;

CREATE FUNCTION coordination.standing_acts(of_run uuid) RETURNS TABLE (run_id uuid, step_id text, tool text, status text)
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off AS $$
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
END $$;

INSERT INTO coordination.__migrations_runs ("MigrationId", "ProductVersion")
VALUES ('20261231150100_RunReservations', '10.0.15');
