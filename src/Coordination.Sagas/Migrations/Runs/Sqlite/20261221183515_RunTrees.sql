ALTER TABLE "run" ADD "parent_call" TEXT NULL;

ALTER TABLE "run" ADD "parent_run_id" TEXT NULL;

ALTER TABLE "run" ADD "parent_step_id" TEXT NULL;

CREATE TABLE "run_child" (
    "run_id" TEXT NOT NULL CONSTRAINT "pk_run_child" PRIMARY KEY,
    "parent_run_id" TEXT NOT NULL,
    "root_run_id" TEXT NOT NULL,
    "depth" INTEGER NOT NULL
);

CREATE INDEX "ix_run_child_parent_run_id" ON "run_child" ("parent_run_id");

CREATE INDEX "ix_run_child_root_run_id" ON "run_child" ("root_run_id");

CREATE VIEW coord_v1_children AS
SELECT c.run_id, c.parent_run_id, r.parent_step_id, r.parent_call AS call, c.root_run_id, c.depth, r.tenant, r.name, lower(r.status) AS status,
       r.accepted_at, r.ended_at
FROM run_child c JOIN run r ON r.run_id = c.run_id;
