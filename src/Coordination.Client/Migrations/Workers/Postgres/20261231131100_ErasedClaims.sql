--- Skips new claims of an erased run or ballot, so that workers of every release treat its commands as duplicates.
CREATE TRIGGER step_claim_stays_erased BEFORE INSERT ON coordination.step_claim FOR EACH ROW EXECUTE FUNCTION coordination.erasure_guard();
