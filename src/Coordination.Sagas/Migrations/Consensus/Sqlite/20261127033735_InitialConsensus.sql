--- No view shows a vote or the tally before the voting is over, so agents' database roles get the views and not the
--- tables.
CREATE TABLE "ballot" (
    "ballot_id" TEXT NOT NULL CONSTRAINT "pk_ballot" PRIMARY KEY,
    "version" INTEGER NOT NULL,
    "status" TEXT NOT NULL,
    "tenant" TEXT NOT NULL,
    "policy" TEXT NOT NULL,
    "tier" TEXT NOT NULL,
    "requester" TEXT NOT NULL,
    "question" TEXT NOT NULL,
    "options" TEXT NOT NULL,
    "voters" INTEGER NOT NULL,
    "round" INTEGER NOT NULL,
    "opened_at" INTEGER NOT NULL,
    "ends_at" INTEGER NULL,
    "outcome" TEXT NULL,
    "option" TEXT NULL,
    "decided_by" TEXT NULL,
    "decided_at" INTEGER NULL,
    "people" INTEGER NULL,
    "opening" TEXT NOT NULL,
    "progress" TEXT NOT NULL,
    "record_hash" TEXT NOT NULL,
    "run_id" TEXT NULL,
    "transaction_id" TEXT NOT NULL,
    "hops" INTEGER NOT NULL,
    "trace_parent" TEXT NULL
);

CREATE TABLE "ballot_decision" (
    "ballot_id" TEXT NOT NULL CONSTRAINT "pk_ballot_decision" PRIMARY KEY,
    "tenant" TEXT NOT NULL,
    "outcome" TEXT NOT NULL,
    "option" TEXT NULL,
    "arguments_hash" BLOB NULL,
    "tier" TEXT NOT NULL,
    "decided_by" TEXT NOT NULL,
    "decided_at" INTEGER NOT NULL,
    "policy" TEXT NOT NULL,
    "run_id" TEXT NULL,
    "step_id" TEXT NULL
);

CREATE TABLE "ballot_record" (
    "ballot_id" TEXT NOT NULL,
    "seq" INTEGER NOT NULL,
    "at" INTEGER NOT NULL,
    "kind" TEXT NOT NULL,
    "line" TEXT NOT NULL,
    "hash" TEXT NOT NULL,
    CONSTRAINT "pk_ballot_record" PRIMARY KEY ("ballot_id", "seq")
);

CREATE TABLE "ballot_rejection" (
    "message_id" TEXT NOT NULL CONSTRAINT "pk_ballot_rejection" PRIMARY KEY,
    "ballot_id" TEXT NOT NULL,
    "tenant" TEXT NOT NULL,
    "at" INTEGER NOT NULL,
    "reason" TEXT NOT NULL,
    "problems" TEXT NOT NULL
);

CREATE TABLE "voter_competence" (
    "tenant" TEXT NOT NULL,
    "voter" TEXT NOT NULL,
    "domain" TEXT NOT NULL,
    "judged" INTEGER NOT NULL,
    "correct" INTEGER NOT NULL,
    "squared_error" REAL NOT NULL,
    CONSTRAINT "pk_voter_competence" PRIMARY KEY ("tenant", "voter", "domain")
);

CREATE INDEX "ix_ballot_opened_at" ON "ballot" ("opened_at");

CREATE INDEX "ix_ballot_rejection_ballot_id" ON "ballot_rejection" ("ballot_id");

CREATE TRIGGER ballot_record_no_update BEFORE UPDATE ON ballot_record
BEGIN SELECT RAISE(ABORT, 'ballot_record is append-only: UPDATE is refused'); END;

CREATE TRIGGER ballot_record_no_delete BEFORE DELETE ON ballot_record
BEGIN SELECT RAISE(ABORT, 'ballot_record is append-only: DELETE is refused'); END;

CREATE TRIGGER ballot_decision_no_update BEFORE UPDATE ON ballot_decision
BEGIN SELECT RAISE(ABORT, 'ballot_decision is append-only: UPDATE is refused'); END;

CREATE TRIGGER ballot_decision_no_delete BEFORE DELETE ON ballot_decision
BEGIN SELECT RAISE(ABORT, 'ballot_decision is append-only: DELETE is refused'); END;

CREATE VIEW coord_v1_ballots AS
SELECT ballot_id, tenant, run_id, policy, tier, requester, question, options, voters, round, lower(status) AS status, outcome, option,
       decided_by, people, opened_at, ends_at, decided_at
FROM ballot;

CREATE VIEW coord_v1_ballot_record AS
SELECT r.ballot_id, b.tenant, r.seq, r.at, r.kind, r.line, r.hash, b.record_hash
FROM ballot_record r JOIN ballot b ON b.ballot_id = r.ballot_id WHERE b.status <> 'Voting';

CREATE VIEW coord_v1_decisions AS
SELECT ballot_id, tenant, outcome, option, tier, decided_by, decided_at FROM ballot_decision;

CREATE VIEW coord_v1_ballot_rejections AS
SELECT ballot_id, tenant, at, reason, problems FROM ballot_rejection;

CREATE VIEW coord_v1_voters AS
SELECT tenant, voter, domain, judged, correct, squared_error / judged AS brier FROM voter_competence;
