ALTER TABLE "ballot_rejection" ADD "opened_by" TEXT NULL;

ALTER TABLE "ballot" ADD "opened_by" TEXT NULL;

CREATE VIEW own_ballot AS SELECT b.ballot_id, b.tenant, b.run_id, b.policy, b.tier, b.requester, b.question, b.options, lower(b.status) AS status, b.option, b.decided_by, b.opened_at, b.ends_at, b.decided_at, b.outcome, b.voters, b.round, b.people FROM ballot b;

CREATE VIEW own_ballot_rejection AS SELECT b.ballot_id, b.tenant, b.at, b.reason, b.problems FROM ballot_rejection b;
