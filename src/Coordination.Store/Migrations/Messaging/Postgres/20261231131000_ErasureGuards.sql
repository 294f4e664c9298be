--- Keeps large values and the content of dead letters from being stored under an erased id.
CREATE INDEX ix_erasure_root_id ON coordination.erasure (root_id);

-- Both functions turn sequential scans off, because a session may have planned them while the table was empty.
CREATE FUNCTION coordination.erasure_time(of_id uuid) RETURNS timestamp with time zone
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off AS $$
BEGIN
    PERFORM coordination.require_right('SELECT', 'erasure', 'own_run', 'step_claim', 'feed_event', 'dead_letter');
    RETURN (SELECT e.erased_at FROM coordination.erasure e WHERE e.id = of_id AND (left(CAST(SESSION_USER AS text), 5) <> 'team-'
        OR e.tenant = (SELECT t.tenant FROM coordination.team t WHERE t.name = substr(SESSION_USER, 6) COLLATE "default")));
END $$;

CREATE FUNCTION coordination.erasure_guard() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off AS $$
DECLARE
    of_id uuid;
BEGIN
    -- An erasure locks these rows, so the check below waits for its commit.
    IF TG_TABLE_NAME = 'dead_letter' THEN of_id := NEW.group_id; ELSE of_id := NEW.run_id; END IF;
    IF to_regclass('coordination.run') IS NOT NULL THEN
        PERFORM FROM coordination.run r WHERE r.run_id = of_id AND r.ended_at IS NOT NULL FOR KEY SHARE;
    END IF;
    IF to_regclass('coordination.ballot') IS NOT NULL THEN
        PERFORM FROM coordination.ballot b WHERE b.ballot_id = of_id AND b.status = 'Decided' FOR KEY SHARE;
    END IF;
    IF TG_TABLE_NAME <> 'dead_letter' THEN
        IF EXISTS (SELECT FROM coordination.erasure e WHERE e.id = NEW.run_id AND e.sealed) THEN
            RETURN NULL;
        END IF;
    ELSIF EXISTS (SELECT FROM coordination.erasure e WHERE e.id = NEW.group_id) THEN
        NEW.body := '{}'; NEW.detail := 'erased'; NEW.meta := NULL; NEW.failures := NULL; NEW.state := 'discarded';
        NEW.settled_at := NEW.parked_at; NEW.settled_by := 'erasure'; NEW.settled_because := 'Its run or ballot was erased.';
    END IF;
    RETURN NEW;
END $$;
REVOKE EXECUTE ON FUNCTION coordination.erasure_guard() FROM PUBLIC;
CREATE TRIGGER stored_body_stays_erased BEFORE INSERT ON coordination.stored_body FOR EACH ROW EXECUTE FUNCTION coordination.erasure_guard();
CREATE TRIGGER dead_letter_stays_erased BEFORE INSERT ON coordination.dead_letter FOR EACH ROW EXECUTE FUNCTION coordination.erasure_guard();
