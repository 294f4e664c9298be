--- Copies the accuracy of a model call's cost from the detail of its outcome into the ledger.
CREATE TRIGGER spend_accuracy AFTER UPDATE OF outcome_seq ON spend WHEN NEW.usd IS NOT NULL
BEGIN
    UPDATE spend SET accuracy = (
        SELECT CASE WHEN j.detail LIKE '%The cost is a lower bound.%' THEN 'at-least' WHEN j.detail LIKE '%The cost is approximate.%' THEN 'about' END
        FROM effect_journal j WHERE j.run_id = NEW.run_id AND j.seq = NEW.outcome_seq AND j.model IS NOT NULL)
    WHERE id = NEW.id;
END;
