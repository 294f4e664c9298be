--- A team for people reads those ballots of its tenant that were put to people, with their records.
SELECT set_config('lock_timeout', '5s', TRUE);

CREATE OR REPLACE VIEW coordination.own_ballot WITH (security_barrier) AS
SELECT b.ballot_id, b.tenant, b.run_id, b.policy, b.tier, b.requester, b.question, b.options, lower(b.status) AS status,
    b.option, b.decided_by, b.opened_at, b.ends_at, b.decided_at, CASE WHEN b.status = 'Decided' OR b.in_full THEN b.outcome END AS outcome,
    CASE WHEN b.in_full THEN b.voters END AS voters, CASE WHEN b.in_full THEN b.round END AS round, CASE WHEN b.in_full THEN b.people END AS people
FROM (SELECT a.*, (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-')
        OR (a.people IS NOT NULL AND a.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)) AS in_full
    FROM coordination.ballot a) AS b
WHERE b.in_full OR b.opened_by = CAST(SESSION_USER AS text);

CREATE VIEW coordination.own_ballot_record WITH (security_barrier) AS
SELECT r.ballot_id, r.seq, r.at, r.kind, r.line, r.hash, b.record_hash
FROM coordination.ballot_record r JOIN coordination.ballot b ON b.ballot_id = r.ballot_id
WHERE b.status <> 'Voting' AND b.people IS NOT NULL
    AND b.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people);
