-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.admission_erased_spend (
    day timestamp with time zone NOT NULL,
    tenant text NOT NULL,
    caller text NOT NULL,
    usd bigint NOT NULL,
    CONSTRAINT admission_erased_spend_pkey PRIMARY KEY (day, tenant, caller)
);

CREATE TABLE coordination.admission_limit (
    id text NOT NULL,
    max_runs integer,
    max_usd bigint,
    changed_at timestamp with time zone NOT NULL,
    changed_by text NOT NULL,
    at_once integer,
    CONSTRAINT admission_limit_pkey PRIMARY KEY (id)
);

CREATE TABLE coordination.admission_queue (
    run_id uuid NOT NULL,
    bucket text NOT NULL,
    name text NOT NULL,
    tenant text NOT NULL,
    ticket bigint NOT NULL,
    started boolean NOT NULL,
    CONSTRAINT admission_queue_pkey PRIMARY KEY (run_id, bucket)
) WITH (autovacuum_vacuum_scale_factor=0.01, autovacuum_vacuum_threshold=1000, vacuum_truncate=off);
CREATE INDEX ix_admission_queue_holders ON coordination.admission_queue USING btree (bucket) WHERE started;
CREATE INDEX ix_admission_queue_waiters ON coordination.admission_queue USING btree (bucket, ticket) WHERE NOT started;

CREATE TABLE coordination.admission_refusal (
    limit_id text NOT NULL,
    at timestamp with time zone NOT NULL,
    refusals integer NOT NULL
);
CREATE INDEX ix_admission_refusal_at ON coordination.admission_refusal USING btree (at);

CREATE TABLE coordination.admission_slot (
    run_id uuid NOT NULL,
    bucket text NOT NULL,
    team text NOT NULL,
    at timestamp with time zone NOT NULL,
    CONSTRAINT admission_slot_pkey PRIMARY KEY (run_id, bucket, team)
) WITH (autovacuum_vacuum_scale_factor=0.01, autovacuum_vacuum_threshold=1000, vacuum_truncate=off);
CREATE INDEX ix_admission_slot_bucket ON coordination.admission_slot USING btree (bucket, team);

CREATE OR REPLACE FUNCTION coordination.admission_leave()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
BEGIN
    DELETE FROM coordination.admission_queue q WHERE q.run_id = NEW.run_id;
    RETURN NULL;
END $function$;
REVOKE EXECUTE ON FUNCTION coordination.admission_leave() FROM PUBLIC;

CREATE OR REPLACE FUNCTION coordination.admission_limits()
 RETURNS TABLE(id text, max_runs integer, max_usd bigint)
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
    SELECT coordination.require_right('INSERT', 'outbox');
    SELECT id, max_runs, max_usd FROM coordination.admission_limit
$function$;

CREATE OR REPLACE FUNCTION coordination.admission_refused(of_limit text, times integer)
 RETURNS void
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
    SELECT coordination.require_right('INSERT', 'outbox');
    INSERT INTO coordination.admission_refusal (limit_id, at, refusals)
    SELECT of_limit, clock_timestamp(), least(greatest(times, 1), 1000000)
    WHERE EXISTS (SELECT FROM coordination.admission_limit l WHERE l.id = of_limit)
        OR (left(CAST(SESSION_USER AS text), 5) <> 'team-' AND of_limit IS NOT NULL)
$function$;

CREATE OR REPLACE FUNCTION coordination.admission_release()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
BEGIN
    DELETE FROM coordination.admission_slot s WHERE s.run_id = NEW.run_id
        AND NOT EXISTS (SELECT FROM coordination.run r WHERE r.run_id = s.run_id AND r.ended_at IS NULL);
    RETURN NULL;
END $function$;
REVOKE EXECUTE ON FUNCTION coordination.admission_release() FROM PUBLIC;

CREATE OR REPLACE FUNCTION coordination.admission_take(of_run uuid, of_tenant text, of_requester text, of_scope text, of_bucket text, most_runs integer, most_usd bigint, may_lock boolean)
 RETURNS text
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
    caller text COLLATE "default" := CASE WHEN left(CAST(SESSION_USER AS text), 5) = 'team-' THEN CAST(SESSION_USER AS text) ELSE '' END;
    verdict text;
BEGIN
    PERFORM coordination.require_right('INSERT', 'outbox');
    IF caller <> '' THEN
        -- The host refuses a submission for another tenant. A team must not measure others' use with limits of its own choice.
        IF (coordination.conversation_owner(of_tenant) = caller AND length(of_bucket) <= 400 AND (starts_with(of_bucket, 'agent:')
            OR of_bucket = 'team:' || substr(caller, 6) OR starts_with(of_bucket, 'caller:' || of_tenant || ' ' || caller || ' ')
            OR of_bucket = 'tenant:' || of_tenant OR starts_with(of_bucket, 'key:' || caller || ' ')
            OR starts_with(of_bucket, 'workflow:' || caller || ' '))) IS NOT TRUE THEN
            RETURN 'admitted';
        END IF;
        most_runs := (SELECT max(l.max_runs) FROM coordination.admission_limit l WHERE l.max_runs = most_runs);
        most_usd := (SELECT max(l.max_usd) FROM coordination.admission_limit l WHERE l.max_usd = most_usd);
        may_lock := FALSE;
    END IF;

    -- Repeats and refusals need no lock. After the lock, a second statement sees what its previous holder has committed.
    LOOP
        verdict := CASE
            WHEN EXISTS (SELECT FROM coordination.admission_slot s WHERE s.run_id = of_run AND s.bucket = of_bucket AND s.team IN ('', caller))
                OR EXISTS (SELECT FROM coordination.run r WHERE r.run_id = of_run)
                OR EXISTS (SELECT FROM coordination.erasure e WHERE e.id = of_run)
                OR EXISTS (SELECT FROM coordination.run_join j WHERE j.run_id = of_run AND of_scope IS NOT NULL)
                OR EXISTS (SELECT FROM coordination.run_scope s WHERE s.tenant = of_tenant AND s.requester = of_requester AND s.scope = of_scope)
                THEN 'admitted'
            WHEN most_usd IS NOT NULL AND most_usd <= (SELECT sum(d.usd) FROM (SELECT day, tenant, requester, usd FROM coordination.spend_day
                UNION ALL SELECT e.day, e.tenant, of_requester, e.usd FROM coordination.admission_erased_spend e
                WHERE e.caller = encode(sha256(convert_to(of_requester, 'UTF8')), 'hex')) d
                WHERE d.day = date_trunc('day', statement_timestamp(), 'UTC') AND d.tenant = of_tenant AND d.requester = of_requester) THEN 'spending'
            WHEN most_runs <= (SELECT count(*) FROM (SELECT FROM coordination.admission_slot s
                WHERE s.bucket = of_bucket AND s.team IN ('', caller) LIMIT COALESCE(most_runs, 0)) AS taken) THEN 'runs' END;
        IF verdict IS NOT NULL THEN
            RETURN verdict;
        END IF;
        EXIT WHEN may_lock IS NOT TRUE OR most_runs IS NULL;
        PERFORM pg_advisory_xact_lock(hashtextextended('admission ' || of_bucket, 0));
        may_lock := FALSE;
    END LOOP;

    DELETE FROM coordination.admission_slot s WHERE caller = '' AND s.run_id = of_run AND s.bucket = of_bucket AND s.team <> '';
    INSERT INTO coordination.admission_slot (run_id, bucket, team, at) VALUES (of_run, of_bucket, caller, clock_timestamp()) ON CONFLICT DO NOTHING;
    RETURN 'admitted';
END $function$;
