CREATE INDEX "ix_run_rejection_at" ON "run_rejection" ("at");

CREATE INDEX "ix_run_join_joined_run_id" ON "run_join" ("joined_run_id");
