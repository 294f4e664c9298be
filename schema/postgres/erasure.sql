-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.erasure (
    id uuid NOT NULL,
    kind text NOT NULL,
    tenant text NOT NULL,
    root_id uuid NOT NULL,
    erased_at timestamp with time zone NOT NULL,
    operation_id uuid,
    sealed boolean NOT NULL,
    journal_fault text,
    journal_hash_before bytea,
    journal_hash_after bytea,
    ballot_verdict text,
    CONSTRAINT erasure_pkey PRIMARY KEY (id)
);
CREATE INDEX ix_erasure_erased_at ON coordination.erasure USING btree (erased_at);
CREATE INDEX ix_erasure_root_id ON coordination.erasure USING btree (root_id);
CREATE TRIGGER erasure_append_only BEFORE DELETE OR UPDATE ON coordination.erasure FOR EACH ROW EXECUTE FUNCTION coordination.erasure_is_append_only();
CREATE TRIGGER erasure_no_truncate BEFORE TRUNCATE ON coordination.erasure FOR EACH STATEMENT EXECUTE FUNCTION coordination.erasure_is_append_only();
CREATE CONSTRAINT TRIGGER erasure_sealed AFTER INSERT ON coordination.erasure DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION coordination.erasure_is_sealed();

CREATE OR REPLACE FUNCTION coordination.erasure_guard()
 RETURNS trigger
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
AS $function$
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
END $function$;
REVOKE EXECUTE ON FUNCTION coordination.erasure_guard() FROM PUBLIC;

CREATE OR REPLACE FUNCTION coordination.erasure_is_append_only()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
    IF TG_OP = 'UPDATE' AND NOT OLD.sealed AND NEW.id = OLD.id THEN
        RETURN NEW;
    END IF;
    RAISE EXCEPTION 'erasure is append-only: % is refused', TG_OP;
END $function$;

CREATE OR REPLACE FUNCTION coordination.erasure_is_sealed()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
    IF EXISTS (SELECT FROM coordination.erasure WHERE id = NEW.id AND NOT sealed) THEN
        RAISE EXCEPTION 'the erasure of % must be sealed in the transaction that inserts it', NEW.id;
    END IF;
    RETURN NULL;
END $function$;

CREATE OR REPLACE FUNCTION coordination.erasure_time(of_id uuid)
 RETURNS timestamp with time zone
 LANGUAGE plpgsql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
BEGIN
    PERFORM coordination.require_right('SELECT', 'erasure', 'own_run', 'step_claim', 'feed_event', 'dead_letter');
    RETURN (SELECT e.erased_at FROM coordination.erasure e WHERE e.id = of_id AND (left(CAST(SESSION_USER AS text), 5) <> 'team-'
        OR e.tenant = 'unknown' OR e.tenant = (SELECT t.tenant FROM coordination.team t WHERE t.name = substr(SESSION_USER, 6) COLLATE "default")));
END $function$;
