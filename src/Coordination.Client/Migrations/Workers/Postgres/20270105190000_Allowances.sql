--- A row with an allowance holds what one effect has taken from the limit of a guard. The amount is text, because SQLite has no exact decimals.
ALTER TABLE coordination.effect_guard ADD COLUMN allowance character varying(64);
ALTER TABLE coordination.effect_guard ADD COLUMN amount text;
CREATE INDEX ix_effect_guard_allowance ON coordination.effect_guard (allowance) WHERE allowance IS NOT NULL;
CREATE INDEX ix_effect_guard_effect ON coordination.effect_guard (effect_key);
