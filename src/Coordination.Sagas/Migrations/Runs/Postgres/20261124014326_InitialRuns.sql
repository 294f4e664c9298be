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

--- The only index besides the key. Its column never changes, so every step's update stays within its page.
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
