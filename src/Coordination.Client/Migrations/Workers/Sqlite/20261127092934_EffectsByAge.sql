CREATE INDEX "ix_effect_created" ON "effect" ("created_at", "effect_key");
