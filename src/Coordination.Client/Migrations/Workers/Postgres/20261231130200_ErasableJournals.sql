--- Lets an erasure change the content and the hash of a run's journal records. The tool of a record without an effect
--- counts as content.
CREATE OR REPLACE FUNCTION coordination.effect_journal_is_append_only() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF TG_OP = 'DELETE' AND OLD.at < clock_timestamp() - interval '30 days' THEN
        RETURN OLD;
    END IF;
    IF TG_OP = 'UPDATE' AND EXISTS (SELECT FROM coordination.erasure WHERE id = OLD.run_id AND NOT sealed)
        AND (NEW.run_id, NEW.seq, NEW.kind, NEW.step_id, NEW.compensating, NEW.attempt, NEW.epoch, NEW.worker, NEW.at, NEW.definition,
            NEW.effect_key, NEW.effect_key || NEW.tool, NEW.class, NEW.status, NEW.code, NEW.retry_at, NEW.model, NEW.input_tokens,
            NEW.output_tokens, NEW.cost_micro_usd, NEW.duration_ms, NEW.trace_id)
        IS NOT DISTINCT FROM
            (OLD.run_id, OLD.seq, OLD.kind, OLD.step_id, OLD.compensating, OLD.attempt, OLD.epoch, OLD.worker, OLD.at, OLD.definition,
            OLD.effect_key, OLD.effect_key || OLD.tool, OLD.class, OLD.status, OLD.code, OLD.retry_at, OLD.model, OLD.input_tokens,
            OLD.output_tokens, OLD.cost_micro_usd, OLD.duration_ms, OLD.trace_id) THEN
        RETURN NEW;
    END IF;
    RAISE EXCEPTION 'effect_journal is append-only: % of run %, record % is refused', TG_OP, OLD.run_id, OLD.seq;
END $$;
