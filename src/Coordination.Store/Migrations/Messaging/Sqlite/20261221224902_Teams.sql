CREATE TABLE "team" (
    "name" TEXT NOT NULL CONSTRAINT "pk_team" PRIMARY KEY,
    "tenant" TEXT NOT NULL,
    "agents" TEXT NOT NULL,
    "voters" TEXT NOT NULL,
    "for_people" INTEGER NOT NULL,
    "changed_at" INTEGER NOT NULL
);

ALTER TABLE "outbox" ADD "written_by" TEXT NULL;

ALTER TABLE "stored_body" ADD "written_by" TEXT NULL;

CREATE VIEW own_submission_letter AS
SELECT d.id, d.reason, d.detail, d.group_id FROM dead_letter d WHERE d.state = 'open' AND d.message_type LIKE 'run.submit.%';
