--- How long an attempt has worked up to its last suspension.
ALTER TABLE step_claim ADD COLUMN worked_ms INTEGER NOT NULL DEFAULT 0;
