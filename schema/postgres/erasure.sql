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
CREATE TRIGGER erasure_append_only BEFORE DELETE OR UPDATE ON coordination.erasure FOR EACH ROW EXECUTE FUNCTION coordination.erasure_is_append_only();
CREATE TRIGGER erasure_no_truncate BEFORE TRUNCATE ON coordination.erasure FOR EACH STATEMENT EXECUTE FUNCTION coordination.erasure_is_append_only();
CREATE CONSTRAINT TRIGGER erasure_sealed AFTER INSERT ON coordination.erasure DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION coordination.erasure_is_sealed();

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
