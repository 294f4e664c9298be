--- A step's own agent type may claim its clean-up, for which the plan names no compensation.
CREATE OR REPLACE FUNCTION coordination.is_assigned(of_run uuid, of_step text, of_attempt integer, undoes boolean, to_type text, of_tenant text)
 RETURNS boolean
 LANGUAGE plpgsql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$BEGIN PERFORM coordination.require_right('SELECT', 'run');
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

    SELECT h.type = 'step-compensating' AS undoes, h.type = 'clean-up-started' AS cleans_up, COALESCE((SELECT '[' || s.state || ']' FROM coordination.run_step s WHERE s.run_id = r.run_id AND s.step_id = of_step), r.steps) AS steps INTO work
    FROM coordination.run r JOIN coordination.run_history h ON h.run_id = r.run_id
    WHERE r.run_id = of_run AND r.tenant = of_tenant AND h.step_id = of_step AND h.attempt = of_attempt AND h.type IN ('step-dispatched', 'step-compensating', 'clean-up-started')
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
    IF (undoes OR work.undoes) AND NOT work.cleans_up THEN
        RETURN EXISTS (SELECT FROM coordination.run r, json_array_elements(r.plan::json -> 'steps') AS s(step)
            WHERE r.run_id = of_run AND s.step ->> 'id' = of_step AND s.step -> 'compensation' ->> 'agentType' = to_type);
    END IF;
    RETURN TRUE;
END ; END$function$;
