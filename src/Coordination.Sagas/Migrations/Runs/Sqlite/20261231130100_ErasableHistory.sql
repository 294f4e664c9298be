--- Lets an erasure change the data of a run's history entries.
DROP TRIGGER run_history_no_update;
CREATE TRIGGER run_history_no_update BEFORE UPDATE ON run_history
WHEN NOT EXISTS (SELECT 1 FROM erasure WHERE id = OLD.run_id AND NOT sealed)
    OR (NEW.run_id, NEW.seq, NEW.at, NEW.type, NEW.step_id, NEW.attempt, NEW.message_id, NEW.causation_id)
    IS NOT (OLD.run_id, OLD.seq, OLD.at, OLD.type, OLD.step_id, OLD.attempt, OLD.message_id, OLD.causation_id)
BEGIN SELECT RAISE(ABORT, 'run_history is append-only: UPDATE is refused'); END;
