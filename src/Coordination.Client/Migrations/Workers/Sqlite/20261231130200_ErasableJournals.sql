--- Lets an erasure change the content and the hash of a run's journal records. The tool of a record without an effect
--- counts as content.
DROP TRIGGER effect_journal_no_update;
CREATE TRIGGER effect_journal_no_update BEFORE UPDATE ON effect_journal
WHEN NOT EXISTS (SELECT 1 FROM erasure WHERE id = OLD.run_id AND NOT sealed)
    OR (NEW.run_id, NEW.seq, NEW.kind, NEW.step_id, NEW.compensating, NEW.attempt, NEW.epoch, NEW.worker, NEW.at, NEW.definition,
        NEW.effect_key, NEW.effect_key || NEW.tool, NEW.class, NEW.status, NEW.code, NEW.retry_at, NEW.model, NEW.input_tokens,
        NEW.output_tokens, NEW.cost_micro_usd, NEW.duration_ms, NEW.trace_id)
    IS NOT (OLD.run_id, OLD.seq, OLD.kind, OLD.step_id, OLD.compensating, OLD.attempt, OLD.epoch, OLD.worker, OLD.at, OLD.definition,
        OLD.effect_key, OLD.effect_key || OLD.tool, OLD.class, OLD.status, OLD.code, OLD.retry_at, OLD.model, OLD.input_tokens,
        OLD.output_tokens, OLD.cost_micro_usd, OLD.duration_ms, OLD.trace_id)
BEGIN SELECT RAISE(ABORT, 'effect_journal is append-only: UPDATE is refused'); END;
