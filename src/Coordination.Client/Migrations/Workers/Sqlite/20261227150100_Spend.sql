--- Copies the paid calls of every journal into the ledger, whichever release wrote them, and first those that exist.
CREATE TRIGGER effect_journal_spend AFTER INSERT ON effect_journal WHEN NEW.kind IN ('intent', 'outcome') AND length(NEW.effect_key) <= 100
    AND ((NEW.tool LIKE 'model@%' AND NEW.class = 'pure') OR NEW.cost_micro_usd IS NOT NULL OR NEW.input_tokens IS NOT NULL)
BEGIN
    INSERT INTO spend (run_id, step_id, attempt, epoch, effect_key, at, state, agent_type, tenant)
    SELECT NEW.run_id, NEW.step_id, NEW.attempt, NEW.epoch, NEW.effect_key, CAST(unixepoch('subsec') * 1000000 AS INTEGER), 'begun', c.agent_type, c.tenant
    FROM step_claim c WHERE c.run_id = NEW.run_id AND c.step_id = NEW.step_id AND c.compensating = NEW.compensating
        AND (NEW.kind = 'intent' OR NEW.model IS NOT NULL OR NEW.cost_micro_usd > 0 OR NEW.input_tokens IS NOT NULL)
        AND NOT EXISTS (SELECT 1 FROM spend WHERE run_id = NEW.run_id AND outcome_seq IS NULL AND step_id = NEW.step_id AND effect_key = NEW.effect_key AND attempt = NEW.attempt AND epoch = NEW.epoch AND NOT settled) LIMIT 1;
    UPDATE spend SET
        state = CASE WHEN NEW.kind = 'intent' THEN 'begun'
                     WHEN NEW.model IS NULL AND NEW.input_tokens IS NULL AND (NEW.cost_micro_usd = 0 OR NEW.code = 'RATE_LIMITED') THEN 'void' ELSE 'ended' END,
        model = substr(COALESCE(NULLIF(NEW.model, ''), model, NEW.tool), 1, 100),
        outcome_seq = CASE WHEN NEW.kind = 'outcome' THEN NEW.seq END,
        usd = CASE WHEN NEW.kind = 'outcome' THEN CASE WHEN NEW.cost_micro_usd > 10000000000 THEN 10000000000 WHEN NEW.cost_micro_usd < 0 THEN 0 ELSE NEW.cost_micro_usd END END,
        tokens = CASE WHEN NEW.kind = 'outcome' THEN CASE WHEN NEW.input_tokens + COALESCE(NEW.output_tokens, 0) > 10000000000 THEN 10000000000 WHEN NEW.input_tokens + COALESCE(NEW.output_tokens, 0) < 0 THEN 0 ELSE NEW.input_tokens + COALESCE(NEW.output_tokens, 0) END END
    WHERE run_id = NEW.run_id AND outcome_seq IS NULL AND step_id = NEW.step_id AND effect_key = NEW.effect_key AND attempt = NEW.attempt AND epoch = NEW.epoch AND NOT settled;
END;
INSERT INTO spend (run_id, step_id, attempt, epoch, effect_key, at, state, agent_type, model, outcome_seq, usd, tokens)
SELECT j.run_id, j.step_id, j.attempt, j.epoch, j.effect_key, j.at, 'ended',
    (SELECT c.agent_type FROM step_claim c WHERE c.run_id = j.run_id AND c.step_id = j.step_id AND c.compensating = j.compensating LIMIT 1),
    substr(COALESCE(NULLIF(j.model, ''), j.tool), 1, 100), j.seq,
    CASE WHEN j.cost_micro_usd > 10000000000 THEN 10000000000 WHEN j.cost_micro_usd < 0 THEN 0 ELSE j.cost_micro_usd END,
    CASE WHEN j.input_tokens + COALESCE(j.output_tokens, 0) > 10000000000 THEN 10000000000 WHEN j.input_tokens + COALESCE(j.output_tokens, 0) < 0 THEN 0 ELSE j.input_tokens + COALESCE(j.output_tokens, 0) END
FROM effect_journal j WHERE j.kind = 'outcome' AND j.model IS NOT NULL AND length(j.effect_key) <= 100
    AND NOT EXISTS (SELECT 1 FROM spend s WHERE s.run_id = j.run_id AND s.outcome_seq = j.seq);
