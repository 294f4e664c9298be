-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE "stored_body" (
    "run_id" TEXT NOT NULL,
    "hash" TEXT NOT NULL,
    "piece" INTEGER NOT NULL,
    "bytes" BLOB NOT NULL,
    "is_payload" INTEGER NOT NULL,
    "stored_at" INTEGER NOT NULL,
    "written_by" TEXT NULL,
    CONSTRAINT "pk_stored_body" PRIMARY KEY ("run_id", "hash", "piece")
);
CREATE INDEX "ix_stored_body_stored_at" ON "stored_body" ("stored_at") WHERE piece = 0;
CREATE TRIGGER stored_body_stays_erased BEFORE INSERT ON stored_body WHEN EXISTS (SELECT 1 FROM erasure WHERE id = NEW.run_id AND sealed)
BEGIN SELECT RAISE(IGNORE); END;

CREATE VIEW coord_v1_bodies AS SELECT run_id, hash, piece, bytes FROM stored_body WHERE is_payload;

CREATE VIEW monitor_journal_body AS SELECT run_id, seq, at, step_id, args, result FROM effect_journal;
