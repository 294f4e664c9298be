--- How long an attempt has worked up to its last suspension.
ALTER TABLE coordination.step_claim ADD COLUMN worked_ms bigint NOT NULL DEFAULT 0;
