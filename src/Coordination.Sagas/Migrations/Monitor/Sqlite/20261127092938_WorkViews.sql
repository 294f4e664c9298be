--- coord_v1_dead_letter_bodies shows the bodies of messages, and coord_v1_ballot_openings what options would do. Grant
--- them only to roles that may read content.
CREATE VIEW coord_v1_dead_letters AS
SELECT id, direction, endpoint, reason, detail, error, alike, parked_at, attempts, state, message_id, message_type, group_id AS run_id, destination, content_type,
       octet_length(body) AS bytes, expires_at, failures, replaces, replaced_by, settled_at, settled_by, settled_because
FROM dead_letter;

CREATE VIEW coord_v1_dead_letter_bodies AS
SELECT id, content_type, body, meta FROM dead_letter;

CREATE VIEW coord_v1_outbox AS
SELECT id, message_id, message_type, destination, endpoint, group_id, ordered, due_at, created_at, handed_over_at, token, expires_at, attempts, last_error
FROM outbox;

CREATE VIEW coord_v1_timers AS
SELECT token, id, due_at, message_type, destination, endpoint, group_id, attempts, last_error,
       CASE WHEN message_type IN ('run.timer-due.v1', 'ballot.timer-due.v1') THEN CAST(body AS TEXT) ->> 'kind' END AS kind,
       CASE WHEN message_type IN ('run.timer-due.v1', 'ballot.timer-due.v1') THEN CAST(body AS TEXT) ->> 'stepId' END AS step_id,
       CAST(CASE WHEN message_type IN ('run.timer-due.v1', 'ballot.timer-due.v1') THEN CAST(body AS TEXT) ->> 'attempt' END AS TEXT) AS attempt
FROM outbox WHERE token IS NOT NULL AND handed_over_at IS NULL;

CREATE VIEW coord_v1_agent_work AS
SELECT agent_type, owner, count(*) AS claims, count(*) FILTER (WHERE waits) AS waiting, min(created_at) FILTER (WHERE waits) AS oldest_wait_at
FROM (SELECT agent_type, owner, created_at, owner IS NULL OR expires_at <= CAST(unixepoch('subsec') * 1000000 AS INTEGER) AS waits
      FROM step_claim WHERE state = 'open') AS open
GROUP BY agent_type, owner;

CREATE VIEW coord_v1_open_ballots AS
SELECT ballot_id, tenant, run_id, policy, tier, requester, question, options, voters, round, lower(status) AS status, outcome, option,
       decided_by, people, opened_at, ends_at, decided_at
FROM ballot WHERE status <> 'Decided';

CREATE VIEW coord_v1_ballot_openings AS SELECT ballot_id, opening FROM ballot;
