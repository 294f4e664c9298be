--- Adds the record of erasures. A row is unsealed only inside the transaction that erases, and only then do the append-
--- only tables accept changes of its run or ballot.
CREATE TABLE coordination.erasure (
    id uuid NOT NULL PRIMARY KEY, kind text NOT NULL, tenant text NOT NULL, root_id uuid NOT NULL, erased_at timestamp with time zone NOT NULL,
    operation_id uuid, sealed boolean NOT NULL, journal_fault text, journal_hash_before bytea, journal_hash_after bytea, ballot_verdict text);
CREATE INDEX ix_erasure_erased_at ON coordination.erasure (erased_at);

CREATE FUNCTION coordination.erasure_is_append_only() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF TG_OP = 'UPDATE' AND NOT OLD.sealed AND NEW.id = OLD.id THEN
        RETURN NEW;
    END IF;
    RAISE EXCEPTION 'erasure is append-only: % is refused', TG_OP;
END $$;
CREATE TRIGGER erasure_append_only BEFORE UPDATE OR DELETE ON coordination.erasure
    FOR EACH ROW EXECUTE FUNCTION coordination.erasure_is_append_only();
CREATE TRIGGER erasure_no_truncate BEFORE TRUNCATE ON coordination.erasure
    FOR EACH STATEMENT EXECUTE FUNCTION coordination.erasure_is_append_only();

CREATE FUNCTION coordination.erasure_is_sealed() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT FROM coordination.erasure WHERE id = NEW.id AND NOT sealed) THEN
        RAISE EXCEPTION 'the erasure of % must be sealed in the transaction that inserts it', NEW.id;
    END IF;
    RETURN NULL;
END $$;
CREATE CONSTRAINT TRIGGER erasure_sealed AFTER INSERT ON coordination.erasure DEFERRABLE INITIALLY DEFERRED
    FOR EACH ROW EXECUTE FUNCTION coordination.erasure_is_sealed();
