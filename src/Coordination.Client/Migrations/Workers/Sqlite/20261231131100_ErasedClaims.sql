--- Skips new claims of an erased run or ballot, so that workers of every release treat its commands as duplicates.
CREATE TRIGGER step_claim_stays_erased BEFORE INSERT ON step_claim WHEN EXISTS (SELECT 1 FROM erasure WHERE id = NEW.run_id AND sealed)
BEGIN SELECT RAISE(IGNORE); END;
