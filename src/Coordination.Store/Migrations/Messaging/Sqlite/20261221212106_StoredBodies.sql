CREATE TABLE "stored_body" (
    "run_id" TEXT NOT NULL,
    "hash" TEXT NOT NULL,
    "piece" INTEGER NOT NULL,
    "bytes" BLOB NOT NULL,
    "is_payload" INTEGER NOT NULL,
    "stored_at" INTEGER NOT NULL,
    CONSTRAINT "pk_stored_body" PRIMARY KEY ("run_id", "hash", "piece")
);

CREATE INDEX "ix_stored_body_stored_at" ON "stored_body" ("stored_at") WHERE piece = 0;

CREATE VIEW coord_v1_bodies AS SELECT run_id, hash, piece, bytes FROM stored_body WHERE is_payload;
