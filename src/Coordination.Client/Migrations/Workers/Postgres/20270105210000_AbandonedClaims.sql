-- Whether the run has stopped waiting for a cancelled attempt. Its worker then aborts the effects in flight.
ALTER TABLE coordination.step_claim ADD COLUMN abandoned boolean NOT NULL DEFAULT FALSE;
