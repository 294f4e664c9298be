--- The operators' settings of backends, and each team's state of them.
CREATE TABLE coordination.backend (name text PRIMARY KEY, settings text NOT NULL, changed_at timestamptz NOT NULL, changed_by text NOT NULL);

-- The team is empty for workers without one. Other teams read only the columns wanted and held.
CREATE TABLE coordination.backend_state (
    name text NOT NULL, team text NOT NULL, version bigint NOT NULL, state text NOT NULL, wanted integer NOT NULL, held integer NOT NULL,
    changed_at timestamptz NOT NULL, PRIMARY KEY (name, team)) WITH (fillfactor = 30);

CREATE FUNCTION coordination.backend_read(of_name text)
    RETURNS TABLE (now timestamptz, team text, version bigint, state text, settings text, others text)
    LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT clock_timestamp(), caller.team, s.version, s.state, b.settings,
           (SELECT string_agg(concat_ws(' ', o.team, o.wanted, o.held), ',') FROM coordination.backend_state o
            WHERE o.name = b.name AND o.team <> caller.team AND o.changed_at > clock_timestamp() - interval '10 seconds')
    FROM (SELECT CASE WHEN left(CAST(SESSION_USER AS text), 5) = 'team-' THEN substr(SESSION_USER, 6) ELSE '' END AS team) caller
    LEFT JOIN coordination.backend_state s ON s.name = of_name AND s.team = caller.team
    LEFT JOIN coordination.backend b ON b.name = of_name
$$;

-- Replaces the caller's state if it still has the expected version, which is 0 for none. A team keeps its 500 most recently used backends, for 7 days.
CREATE FUNCTION coordination.backend_write(of_name text, expected bigint, new_version bigint, new_state text, new_wanted bigint, new_held bigint)
    RETURNS boolean LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    caller text := CASE WHEN left(CAST(SESSION_USER AS text), 5) = 'team-' THEN substr(SESSION_USER, 6) ELSE '' END;
BEGIN
    IF length(of_name) NOT BETWEEN 1 AND 200 OR octet_length(new_state) > 262144 OR new_version = 0 THEN
        RAISE EXCEPTION 'A backend needs a name of 1 to 200 characters, a version, and a state of at most 256 KB.' USING ERRCODE = '22003';
    END IF;
    new_wanted := least(greatest(new_wanted, 0), 1000);
    new_held := least(greatest(new_held, 0), 100000);
    IF expected <> 0 THEN
        UPDATE coordination.backend_state SET version = new_version, state = new_state, wanted = new_wanted, held = new_held, changed_at = clock_timestamp()
        WHERE name = of_name AND team = caller AND version = expected;
        RETURN FOUND;
    END IF;
    DELETE FROM coordination.backend_state WHERE team = caller AND (changed_at < clock_timestamp() - interval '7 days'
        OR name IN (SELECT name FROM coordination.backend_state WHERE team = caller ORDER BY changed_at DESC OFFSET 499));
    INSERT INTO coordination.backend_state VALUES (of_name, caller, new_version, new_state, new_wanted, new_held, clock_timestamp()) ON CONFLICT DO NOTHING;
    RETURN FOUND;
END $$;
