--- A team sees the ballots that it has opened, and of each only the question, the state and the result. Other roles see
--- everything that is not sealed. The role check is a subquery, so that it is evaluated once for all rows.
ALTER TABLE coordination.ballot_rejection ADD opened_by text;

ALTER TABLE coordination.ballot ADD opened_by text;

CREATE VIEW coordination.own_ballot WITH (security_barrier) AS
SELECT b.ballot_id, b.tenant, b.run_id, b.policy, b.tier, b.requester, b.question, b.options, lower(b.status) AS status, b.option, b.decided_by, b.opened_at, b.ends_at, b.decided_at, CASE WHEN b.status = 'Decided' OR (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') THEN b.outcome END AS outcome,
  CASE WHEN (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') THEN b.voters END AS voters, CASE WHEN (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') THEN b.round END AS round, CASE WHEN (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') THEN b.people END AS people
FROM coordination.ballot b WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR b.opened_by = CAST(SESSION_USER AS text));

CREATE VIEW coordination.own_ballot_rejection WITH (security_barrier) AS
SELECT b.ballot_id, b.tenant, b.at, b.reason, b.problems FROM coordination.ballot_rejection b WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR b.opened_by = CAST(SESSION_USER AS text));
