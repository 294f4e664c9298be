ALTER TABLE coordination.step_claim ADD wakes integer NOT NULL DEFAULT 0;
