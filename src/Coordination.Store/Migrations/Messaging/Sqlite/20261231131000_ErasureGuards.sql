--- Keeps large values and the content of dead letters from being stored under an erased id.
CREATE INDEX ix_erasure_root_id ON erasure (root_id);

CREATE TRIGGER stored_body_stays_erased BEFORE INSERT ON stored_body WHEN EXISTS (SELECT 1 FROM erasure WHERE id = NEW.run_id AND sealed)
BEGIN SELECT RAISE(IGNORE); END;
CREATE TRIGGER dead_letter_stays_erased BEFORE INSERT ON dead_letter
WHEN NEW.state = 'open' AND EXISTS (SELECT 1 FROM erasure WHERE id = NEW.group_id)
BEGIN
    INSERT INTO dead_letter (direction, endpoint, reason, parked_at, attempts, message_id, group_id, message_type, destination, content_type,
        mandatory, body, detail, state, settled_at, settled_by, settled_because)
    VALUES (NEW.direction, NEW.endpoint, NEW.reason, NEW.parked_at, NEW.attempts, NEW.message_id, NEW.group_id, NEW.message_type,
        NEW.destination, NEW.content_type, NEW.mandatory, CAST('{}' AS BLOB), 'erased', 'discarded', NEW.parked_at, 'erasure',
        'Its run or ballot was erased.');
    SELECT RAISE(IGNORE);
END;
