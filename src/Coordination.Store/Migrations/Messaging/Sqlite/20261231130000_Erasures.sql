--- Adds the record of erasures. A row is unsealed only inside the transaction that erases, and only then do the append-
--- only tables accept changes of its run or ballot.
CREATE TABLE erasure (
    id TEXT NOT NULL PRIMARY KEY, kind TEXT NOT NULL, tenant TEXT NOT NULL, root_id TEXT NOT NULL, erased_at INTEGER NOT NULL,
    operation_id TEXT, sealed INTEGER NOT NULL, journal_fault TEXT, journal_hash_before BLOB, journal_hash_after BLOB, ballot_verdict TEXT);
CREATE INDEX ix_erasure_erased_at ON erasure (erased_at);
CREATE TRIGGER erasure_no_update BEFORE UPDATE ON erasure WHEN OLD.sealed OR NEW.id <> OLD.id
BEGIN SELECT RAISE(ABORT, 'erasure is append-only: UPDATE is refused'); END;
CREATE TRIGGER erasure_no_delete BEFORE DELETE ON erasure
BEGIN SELECT RAISE(ABORT, 'erasure is append-only: DELETE is refused'); END;
CREATE TRIGGER erasure_no_replace BEFORE INSERT ON erasure WHEN EXISTS (SELECT 1 FROM erasure WHERE id = NEW.id)
BEGIN SELECT RAISE(ABORT, 'erasure is append-only: REPLACE is refused'); END;
