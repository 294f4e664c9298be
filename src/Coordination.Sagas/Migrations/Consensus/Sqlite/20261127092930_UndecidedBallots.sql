CREATE INDEX "ix_ballot_undecided" ON "ballot" ("opened_at", "ballot_id") WHERE status <> 'Decided';
