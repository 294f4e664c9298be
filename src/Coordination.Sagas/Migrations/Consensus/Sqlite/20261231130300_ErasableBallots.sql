--- Lets an erasure find a run's ballots and rewrite their lines, and shows clients that it has done so.
CREATE INDEX ix_ballot_run_id ON ballot (run_id) WHERE run_id IS NOT NULL;
DROP TRIGGER ballot_record_no_update;
CREATE TRIGGER ballot_record_no_update BEFORE UPDATE ON ballot_record
WHEN NOT EXISTS (SELECT 1 FROM erasure WHERE id = OLD.ballot_id AND NOT sealed)
    OR (NEW.ballot_id, NEW.seq, NEW.at, NEW.kind) IS NOT (OLD.ballot_id, OLD.seq, OLD.at, OLD.kind)
BEGIN SELECT RAISE(ABORT, 'ballot_record is append-only: UPDATE is refused'); END;
DROP VIEW own_ballot;
CREATE VIEW own_ballot AS
SELECT b.ballot_id, b.tenant, b.run_id, b.policy, b.tier, b.requester, b.question, b.options, lower(b.status) AS status,
    b.option, b.decided_by, b.opened_at, b.ends_at, b.decided_at, b.outcome, b.voters, b.round, b.people,
    (SELECT e.erased_at FROM erasure e WHERE e.id = b.ballot_id AND e.ballot_verdict IS NOT NULL) AS erased_at,
    (SELECT e.ballot_verdict FROM erasure e WHERE e.id = b.ballot_id) AS erasure_verdict
FROM ballot b;
DROP VIEW own_ballot_rejection;
CREATE VIEW own_ballot_rejection AS SELECT b.ballot_id, b.tenant, b.at, b.reason, b.problems,
    (SELECT e.erased_at FROM erasure e WHERE e.id = b.ballot_id AND e.ballot_verdict IS NOT NULL) AS erased_at
FROM ballot_rejection b;
