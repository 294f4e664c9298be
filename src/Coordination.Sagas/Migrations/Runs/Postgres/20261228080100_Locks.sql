--- Locks, fencing tokens and shared records, and the priority and fairness key of a run.
SELECT set_config('lock_timeout', '5s', TRUE);
-- A host that does not know locks raises the version without lock_version, so it cannot change a run that has locks.
ALTER TABLE coordination.run ADD COLUMN IF NOT EXISTS locks text, ADD COLUMN IF NOT EXISTS lock_version integer,
    ADD COLUMN IF NOT EXISTS priority text, ADD COLUMN IF NOT EXISTS fairness_key text, DROP CONSTRAINT IF EXISTS run_with_locks_needs_a_newer_host,
    ADD CONSTRAINT run_with_locks_needs_a_newer_host CHECK (lock_version IS NULL OR lock_version = version) NOT VALID;

--- commit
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
