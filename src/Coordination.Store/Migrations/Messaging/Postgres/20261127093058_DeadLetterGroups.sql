ALTER TABLE coordination.dead_letter ADD alike text GENERATED ALWAYS AS (md5(direction || chr(31) || endpoint || chr(31) || reason || chr(31) || message_type || chr(31) || coalesce((failures::json -> -1) ->> 'error', ''))) STORED;

ALTER TABLE coordination.dead_letter ADD error text GENERATED ALWAYS AS ((failures::json -> -1) ->> 'error') STORED;

--- A covering index, so that the grouped list counts 100,000 open dead letters without reading their bodies. The key is
--- a hash, because a sender's contract name can be too long for an index.
CREATE INDEX ix_dead_letter_alike ON coordination.dead_letter (alike, id, parked_at, replaces) WHERE state = 'open';
