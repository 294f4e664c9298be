--- A row with an allowance holds what one effect has taken from the limit of a guard. The amount is text, because SQLite has no exact decimals.
ALTER TABLE effect_guard ADD COLUMN allowance TEXT;
ALTER TABLE effect_guard ADD COLUMN amount TEXT;
CREATE INDEX ix_effect_guard_allowance ON effect_guard (allowance) WHERE allowance IS NOT NULL;
CREATE INDEX ix_effect_guard_effect ON effect_guard (effect_key);
