--- Limits on the runs of a key, a tenant or a workflow that run at once. A run has one row for each queue that it waits in or has a place of.
SELECT set_config('lock_timeout', '5s', TRUE);

ALTER TABLE coordination.admission_limit ADD COLUMN IF NOT EXISTS at_once integer;

CREATE TABLE IF NOT EXISTS coordination.admission_queue (
    run_id uuid NOT NULL, bucket text NOT NULL, name text NOT NULL, tenant text NOT NULL, ticket bigint NOT NULL, started boolean NOT NULL,
    PRIMARY KEY (run_id, bucket))
WITH (autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 1000, vacuum_truncate = off);
CREATE INDEX IF NOT EXISTS ix_admission_queue_waiters ON coordination.admission_queue (bucket, ticket) WHERE NOT started;
CREATE INDEX IF NOT EXISTS ix_admission_queue_holders ON coordination.admission_queue (bucket) WHERE started;

--- The only change is that a team may take slots of its tenant, and of its own keys and workflows.
CREATE OR REPLACE FUNCTION coordination.admission_take(
    of_run uuid, of_tenant text, of_requester text, of_scope text, of_bucket text, most_runs integer, most_usd bigint, may_lock boolean) RETURNS text
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off AS $$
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
END $$;

--- A host of an earlier release that ends a run frees its places too. Every run with a place has a lock version, so no other run pays for this.
CREATE OR REPLACE FUNCTION coordination.admission_leave() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off AS $$
BEGIN
    DELETE FROM coordination.admission_queue q WHERE q.run_id = NEW.run_id;
    RETURN NULL;
END $$;
REVOKE EXECUTE ON FUNCTION coordination.admission_leave() FROM PUBLIC;
--- commit
SELECT set_config('lock_timeout', '5s', TRUE);
CREATE OR REPLACE TRIGGER run_leaves_queues AFTER UPDATE OF ended_at ON coordination.run
FOR EACH ROW WHEN (NEW.ended_at IS NOT NULL AND NEW.lock_version IS NOT NULL) EXECUTE FUNCTION coordination.admission_leave();
