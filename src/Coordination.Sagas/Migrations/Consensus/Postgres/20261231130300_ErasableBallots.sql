--- Lets an erasure find a run's ballots and rewrite their lines, and shows clients that it has done so.
SELECT set_config('lock_timeout', '5s', TRUE);

CREATE INDEX ix_ballot_run_id ON coordination.ballot (run_id) WHERE run_id IS NOT NULL;

CREATE OR REPLACE FUNCTION coordination.ballot_record_is_append_only() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF TG_OP = 'UPDATE' AND TG_TABLE_NAME = 'ballot_record' THEN
        IF (NEW.ballot_id, NEW.seq, NEW.at, NEW.kind) = (OLD.ballot_id, OLD.seq, OLD.at, OLD.kind)
            AND EXISTS (SELECT FROM coordination.erasure WHERE id = OLD.ballot_id AND NOT sealed) THEN
            RETURN NEW;
        END IF;
    END IF;
    RAISE EXCEPTION '% is append-only: % of ballot % is refused', TG_TABLE_NAME, TG_OP, OLD.ballot_id;
END $$;

CREATE OR REPLACE VIEW coordination.own_ballot WITH (security_barrier) AS
SELECT b.ballot_id, b.tenant, b.run_id, b.policy, b.tier, b.requester, b.question, b.options, lower(b.status) AS status,
    b.option, b.decided_by, b.opened_at, b.ends_at, b.decided_at, CASE WHEN b.status = 'Decided' OR b.in_full THEN b.outcome END AS outcome,
    CASE WHEN b.in_full THEN b.voters END AS voters, CASE WHEN b.in_full THEN b.round END AS round, CASE WHEN b.in_full THEN b.people END AS people,
    (SELECT e.erased_at FROM coordination.erasure e WHERE e.id = b.ballot_id AND e.ballot_verdict IS NOT NULL) AS erased_at,
    (SELECT e.ballot_verdict FROM coordination.erasure e WHERE e.id = b.ballot_id AND b.in_full) AS erasure_verdict
FROM (SELECT a.*, (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-')
        OR (a.people IS NOT NULL AND a.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)) AS in_full
    FROM coordination.ballot a) AS b
WHERE b.in_full OR b.opened_by = CAST(SESSION_USER AS text);

CREATE OR REPLACE VIEW coordination.own_ballot_rejection WITH (security_barrier) AS
SELECT b.ballot_id, b.tenant, b.at, b.reason, b.problems,
    (SELECT e.erased_at FROM coordination.erasure e WHERE e.id = b.ballot_id AND e.ballot_verdict IS NOT NULL) AS erased_at
FROM coordination.ballot_rejection b WHERE (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR b.opened_by = CAST(SESSION_USER AS text);
