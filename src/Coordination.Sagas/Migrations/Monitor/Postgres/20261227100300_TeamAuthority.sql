--- The functions and triggers by which the database attests what a team may do (decision 26). They read the tables of
--- all modules, so they belong to the module that migrates last. Each answers a team only about its own agent types and
--- tenant. One transaction that locked all these tables would deadlock with running work, so each part commits by
--- itself and can be repeated.
SELECT set_config('lock_timeout', '5s', TRUE);
-- Whether the host assigned this attempt of a step, or this vote, to the agent type. Runs and ballots share the ids of claims: of two tenants, the first keeps the id.
CREATE OR REPLACE FUNCTION coordination.is_assigned(of_run uuid, of_step text, of_attempt integer, undoes boolean, to_type text, of_tenant text) RETURNS boolean
    LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    work record;
BEGIN
    IF left(CAST(SESSION_USER AS text), 5) = 'team-' AND NOT EXISTS (SELECT FROM coordination.team t WHERE t.name = substr(SESSION_USER, 6)
        AND t.tenant = of_tenant AND to_type = ANY (string_to_array(t.agents || ',' || t.voters, ','))) THEN
        RETURN FALSE;
    END IF;

    IF strpos(of_step, '~') > 0 THEN
        RETURN of_attempt = 1 AND NOT undoes AND EXISTS (
            SELECT FROM coordination.ballot b
            WHERE b.ballot_id = of_run AND b.tenant = of_tenant
                AND NOT EXISTS (SELECT FROM coordination.run r WHERE r.run_id = of_run AND r.tenant <> of_tenant AND r.accepted_at <= b.opened_at)
                AND EXISTS (SELECT FROM generate_series(1, b.round) AS n, concat('vote-', n, '~', to_type) AS step WHERE of_step = CASE
                    WHEN length(step) <= 64 THEN step ELSE left(step, 47) || '~' || left(encode(sha256(convert_to(to_type, 'UTF8')), 'hex'), 16) END)
                AND (EXISTS (SELECT FROM json_array_elements(b.opening::json -> 'seats') WITH ORDINALITY AS s(seat, place)
                        WHERE s.seat -> 'elector' ->> 'voter' = to_type AND s.place <= (b.progress::json ->> 'asked')::int)
                    OR (b.opening::json -> 'arbiter' -> 'elector' ->> 'voter' = to_type
                        AND (b.status <> 'Voting' OR (b.progress::json ->> 'withArbiter')::boolean))));
    END IF;

    SELECT h.type = 'step-compensating' AS undoes, r.steps INTO work
    FROM coordination.run r JOIN coordination.run_history h ON h.run_id = r.run_id
    WHERE r.run_id = of_run AND r.tenant = of_tenant AND h.step_id = of_step AND h.attempt = of_attempt AND h.type IN ('step-dispatched', 'step-compensating')
        AND NOT EXISTS (SELECT FROM coordination.ballot b WHERE b.ballot_id = of_run AND b.tenant <> of_tenant AND b.opened_at < r.accepted_at)
    LIMIT 1;
    IF NOT FOUND THEN
        RETURN FALSE;
    END IF;
    -- A cancellation that overtakes a compensation is claimed as the step itself, so the two flags may differ. The type must then serve both.
    IF NOT (undoes AND work.undoes) AND strpos(work.steps, '{"id":"' || of_step || '","agentType":"' || to_type || '"') = 0 THEN
        IF NOT EXISTS (SELECT FROM json_array_elements(work.steps::json) AS s(step)
            WHERE s.step ->> 'id' = of_step AND s.step ->> 'agentType' = to_type) THEN
            RETURN FALSE;
        END IF;
    END IF;
    IF undoes OR work.undoes THEN
        RETURN EXISTS (SELECT FROM coordination.run r, json_array_elements(r.plan::json -> 'steps') AS s(step)
            WHERE r.run_id = of_run AND s.step ->> 'id' = of_step AND s.step -> 'compensation' ->> 'agentType' = to_type);
    END IF;
    RETURN TRUE;
END $$;

-- Detaches a team's message, or drops its large value, if the run or ballot exists and the team has no part in it. It never fails a statement.
CREATE OR REPLACE FUNCTION coordination.confine_to_own_runs() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    id uuid;
    takes_part boolean;
BEGIN
    IF TG_TABLE_NAME = 'outbox' THEN id := NEW.group_id; ELSE id := NEW.run_id; END IF;
    SELECT r.tenant = t.tenant AND (t.for_people OR strpos(coalesce(r.watched_by, ''), chr(10) || NEW.written_by || chr(10)) > 0
        OR EXISTS (SELECT FROM unnest(string_to_array(t.agents || ',' || t.voters, ',')) AS own
            WHERE strpos(r.steps, '"agentType":"' || own || '"') > 0 OR strpos(r.plan, '"agentType":"' || own || '"') > 0))
    INTO takes_part FROM coordination.run r LEFT JOIN coordination.team t ON t.name = substr(NEW.written_by, 6) WHERE r.run_id = id;
    IF NOT FOUND THEN
        SELECT b.tenant = t.tenant AND (t.for_people OR b.opened_by = NEW.written_by
            OR EXISTS (SELECT FROM unnest(string_to_array(t.voters, ',')) AS own WHERE strpos(b.opening, '"voter":"' || own || '"') > 0))
        INTO takes_part FROM coordination.ballot b LEFT JOIN coordination.team t ON t.name = substr(NEW.written_by, 6) WHERE b.ballot_id = id;
    END IF;
    IF NOT FOUND OR takes_part THEN
        RETURN NEW;
    ELSIF TG_TABLE_NAME = 'outbox' THEN
        NEW.group_id := NULL;
        NEW.ordered := FALSE;
        RETURN NEW;
    END IF;
    RETURN NULL;
END $$;

-- Triggers fire without this privilege. With it, a team could attach the function to a temporary table and ask about other teams.
REVOKE EXECUTE ON FUNCTION coordination.confine_to_own_runs FROM PUBLIC;

-- The stamp is part of the primary key, which the statements of released workers name in ON CONFLICT.
CREATE OR REPLACE FUNCTION coordination.stamp_retry_budget() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    NEW.worker := SESSION_USER || chr(31) || NEW.worker;
    RETURN NEW;
END $$;

-- Whether one of the calling team's agents has a claim in the run.
CREATE OR REPLACE FUNCTION coordination.has_claim(of_run uuid) RETURNS boolean LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN EXISTS (SELECT FROM coordination.step_claim c JOIN coordination.team t ON t.name = substr(SESSION_USER, 6) AND t.tenant = c.tenant
        WHERE c.run_id = of_run AND strpos(',' || t.agents || ',' || t.voters || ',', ',' || c.agent_type || ',') > 0);
END $$;

--- commit
SELECT set_config('lock_timeout', '5s', TRUE);
DROP TRIGGER IF EXISTS outbox_of_team ON coordination.outbox;
CREATE TRIGGER outbox_of_team BEFORE INSERT ON coordination.outbox FOR EACH ROW
    WHEN (NEW.written_by LIKE 'team-%' AND NEW.group_id IS NOT NULL) EXECUTE FUNCTION coordination.confine_to_own_runs();

--- commit
SELECT set_config('lock_timeout', '5s', TRUE);
DROP TRIGGER IF EXISTS stored_body_of_team ON coordination.stored_body;
CREATE TRIGGER stored_body_of_team BEFORE INSERT ON coordination.stored_body FOR EACH ROW
    WHEN (NEW.written_by LIKE 'team-%') EXECUTE FUNCTION coordination.confine_to_own_runs();

--- commit
SELECT set_config('lock_timeout', '5s', TRUE);
DROP TRIGGER IF EXISTS retry_budget_of_team ON coordination.retry_budget;
CREATE TRIGGER retry_budget_of_team BEFORE INSERT ON coordination.retry_budget FOR EACH ROW
    WHEN (CAST(SESSION_USER AS text) LIKE 'team-%') EXECUTE FUNCTION coordination.stamp_retry_budget();

--- commit
SELECT set_config('lock_timeout', '5s', TRUE);
CREATE OR REPLACE VIEW coordination.effect_journal_hash AS SELECT run_id, seq, hash FROM coordination.effect_journal
WHERE left(CAST(SESSION_USER AS text), 5) <> 'team-' OR coordination.has_claim(run_id);

--- commit
