-- Whether the run has stopped waiting for a cancelled attempt. Its worker then aborts the effects in flight.
ALTER TABLE step_claim ADD COLUMN abandoned INTEGER NOT NULL DEFAULT 0;
