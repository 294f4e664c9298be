--- Serves the list of all effects. Its columns never change, so updates do not touch the index.
CREATE INDEX ix_effect_created ON coordination.effect (created_at, effect_key);
