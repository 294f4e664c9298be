--- Shows the runs that are queued under a concurrency limit.
SELECT set_config('lock_timeout', '5s', TRUE);

CREATE OR REPLACE VIEW coordination.coord_v1_waits AS
SELECT run_id, step_id, status, attempt, agent_type,
       CASE WHEN state = 'reported' THEN reported ELSE state END AS reason,
       CASE WHEN state = 'queued' THEN 'agent ' || agent_type
            WHEN state = 'no-compatible-worker' THEN 'agent ' || agent_type || ' with ' || needs
            WHEN state = 'paused' THEN 'the end of a stop'
            WHEN state = 'suspended' THEN 'a child run or the end of a backoff'
            ELSE waiting_on END AS waits_for,
       CASE WHEN state = 'queued' THEN COALESCE(expires_at, sent_at)
            WHEN state IN ('lock', 'start-time', 'concurrency-limit') THEN reported_since
            WHEN state = 'human-input' AND asked_at IS NOT NULL THEN asked_at
            WHEN state <> 'ballot' AND accounted_until > sent_at THEN accounted_until ELSE sent_at END AS since,
       CASE WHEN state IN ('reported', 'start-time') THEN reported_end WHEN status NOT IN ('dispatched', 'compensating') THEN wait_ends_at END AS ends_at,
       question_id
FROM (SELECT r.run_id, s.value ->> 'id' AS step_id, s.value ->> 'status' AS status, (s.value ->> 'attempt')::int AS attempt,
             COALESCE(c.agent_type, s.value ->> 'agentType') AS agent_type, s.value ->> 'waitingOn' AS waiting_on,
             s.value -> 'wait' ->> 'reason' AS reported, c.expires_at,
             (s.value -> 'wait' ->> 'until')::timestamptz AS reported_end,
             (s.value -> 'wait' ->> 'since')::timestamptz AS reported_since,
             (s.value ->> 'sentAt')::timestamptz AS sent_at,
             (s.value ->> 'accountedUntil')::timestamptz AS accounted_until,
             (s.value ->> 'waitEndsAt')::timestamptz AS wait_ends_at,
             (s.value ->> 'askedAt')::timestamptz AS asked_at, s.value ->> 'questionId' AS question_id,
             COALESCE('contract ' || c.needs_contract || COALESCE(', definition ' || c.needs_definition, ''), 'definition ' || c.needs_definition) AS needs,
             CASE WHEN s.value ->> 'status' IN ('pending', 'compensation-wait') AND s.value -> 'wait' ->> 'reason' = 'lock' THEN 'lock'
                  WHEN s.value ->> 'status' = 'pending' AND s.value -> 'wait' ->> 'reason' = 'start-time' THEN 'start-time'
                  WHEN s.value ->> 'status' = 'pending' AND s.value -> 'wait' ->> 'reason' = 'concurrency-limit' THEN 'concurrency-limit'
                  WHEN s.value ->> 'status' IN ('retry-wait', 'compensation-wait') THEN 'backoff'
                  WHEN s.value ->> 'status' = 'input-wait' THEN 'human-input'
                  WHEN s.value ->> 'status' = 'ballot-wait' THEN 'ballot'
                  WHEN s.value ->> 'status' NOT IN ('dispatched', 'compensating') OR c.state = 'done' THEN NULL
                  -- An external worker takes no claim, so only its own report says that it waits.
                  WHEN c.id IS NULL AND s.value -> 'wait' ->> 'reason' IS NOT NULL THEN 'reported'
                  WHEN c.id IS NULL THEN CASE WHEN NOT EXISTS (SELECT 1 FROM coordination.agent_type t WHERE t.agent_type = s.value ->> 'agentType' AND NOT t.claims) THEN 'queued' END
                  WHEN c.expires_at <= statement_timestamp() THEN 'queued'
                  WHEN c.owner IS NOT NULL THEN NULL
                  WHEN c.needs_contract IS NOT NULL OR c.needs_definition IS NOT NULL THEN 'no-compatible-worker'
                  WHEN s.value -> 'wait' ->> 'reason' IS NOT NULL THEN 'reported'
                  -- The worker's report has not arrived, or its release sends none.
                  WHEN c.held THEN 'paused' ELSE 'suspended' END AS state
      FROM coordination.whole_run r CROSS JOIN LATERAL json_array_elements(r.steps::json) AS s(value)
      LEFT JOIN coordination.step_claim c ON c.run_id = r.run_id AND c.step_id = s.value ->> 'id' AND c.attempt = (s.value ->> 'attempt')::int
          AND c.compensating = (s.value ->> 'status' = 'compensating')
      WHERE r.ended_at IS NULL) AS steps
WHERE state IS NOT NULL;
