CREATE TABLE IF NOT EXISTS "__migrations_monitor" (
    "MigrationId" TEXT NOT NULL CONSTRAINT "PK___migrations_monitor" PRIMARY KEY,
    "ProductVersion" TEXT NOT NULL
);

CREATE TABLE "monitor_audit" (
    "id" INTEGER NOT NULL CONSTRAINT "pk_monitor_audit" PRIMARY KEY AUTOINCREMENT,
    "at" INTEGER NOT NULL,
    "actor" TEXT NOT NULL,
    "via" TEXT NOT NULL,
    "kind" TEXT NOT NULL,
    "target" TEXT NOT NULL,
    "run_id" TEXT NULL,
    "reason" TEXT NULL,
    "outcome" TEXT NOT NULL,
    "detail" TEXT NULL,
    "before" TEXT NULL,
    "after" TEXT NULL,
    "operation_id" TEXT NULL,
    "from_address" TEXT NULL
);

CREATE TABLE "monitor_operation" (
    "id" TEXT NOT NULL CONSTRAINT "pk_monitor_operation" PRIMARY KEY,
    "kind" TEXT NOT NULL,
    "status" TEXT NOT NULL,
    "actor" TEXT NOT NULL,
    "via" TEXT NOT NULL,
    "reason" TEXT NULL,
    "request" TEXT NOT NULL,
    "request_hash" TEXT NOT NULL,
    "total" INTEGER NOT NULL,
    "done" INTEGER NOT NULL,
    "failed" INTEGER NOT NULL,
    "skipped" INTEGER NOT NULL,
    "created_at" INTEGER NOT NULL,
    "ended_at" INTEGER NULL,
    "owner" TEXT NULL,
    "lease_until" INTEGER NULL
);

CREATE TABLE "monitor_operation_item" (
    "operation_id" TEXT NOT NULL,
    "position" INTEGER NOT NULL,
    "target" TEXT NOT NULL,
    "status" TEXT NOT NULL,
    "detail" TEXT NULL,
    "at" INTEGER NULL,
    CONSTRAINT "pk_monitor_operation_item" PRIMARY KEY ("operation_id", "position")
);

CREATE INDEX "ix_monitor_audit_actor_id" ON "monitor_audit" ("actor", "id");

CREATE INDEX "ix_monitor_audit_run_id" ON "monitor_audit" ("run_id") WHERE run_id IS NOT NULL;

CREATE INDEX "ix_monitor_operation_created_at_id" ON "monitor_operation" ("created_at", "id");

CREATE INDEX "ix_monitor_operation_open" ON "monitor_operation" ("created_at") WHERE ended_at IS NULL;

CREATE INDEX "ix_monitor_operation_item_waiting" ON "monitor_operation_item" ("operation_id", "position") WHERE status = 'waiting';

CREATE TRIGGER monitor_audit_no_update BEFORE UPDATE ON monitor_audit
BEGIN SELECT RAISE(ABORT, 'monitor_audit is append-only: UPDATE is refused'); END;

CREATE TRIGGER monitor_audit_no_delete BEFORE DELETE ON monitor_audit
BEGIN SELECT RAISE(ABORT, 'monitor_audit is append-only: DELETE is refused'); END;

CREATE VIEW coord_v1_audit AS
SELECT id, at, actor, via, kind, target, run_id, reason, outcome, detail, before, after, operation_id, from_address FROM monitor_audit;

CREATE VIEW coord_v1_operations AS
SELECT id, kind, status, actor, via, reason, request, total, done, failed, skipped, created_at, ended_at FROM monitor_operation;

CREATE VIEW coord_v1_operation_items AS
SELECT operation_id, position, target, status, detail, at FROM monitor_operation_item;

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261127092238_Initial', '10.0.15');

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

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261127092938_WorkViews', '10.0.15');

CREATE VIEW coord_v1_plan_steps AS
SELECT r.run_id, s.key AS position, s.value ->> 'id' AS step_id, s.value ->> 'agentType' AS agent_type, s.value ->> 'contract' AS contract,
       coalesce(s.value -> 'dependsOn', '[]') AS depends_on, coalesce(s.value ->> 'pivot', 0) AS pivot,
       coalesce(s.value ->> 'optional', 0) AS optional, s.value ->> '$.compensation.agentType' AS undone_by,
       s.value ->> 'agents' AS agents, s.value -> 'electorate' AS electorate,
       coalesce(s.value ->> '$.decision.policy', s.value ->> '$.agreement.policy') AS policy, (s.value -> 'decision') IS NOT NULL AS decided_first,
       s.value -> 'inputFrom' AS input_from, s.value ->> 'timeoutMs' AS timeout_ms, s.value ->> '$.retry.maxAttempts' AS max_attempts
FROM run r, json_each(r.plan, '$.steps') s;

CREATE VIEW coord_v1_payloads AS
SELECT r.run_id, s.value ->> 'id' AS step_id, 'input' AS kind, NULL AS name, s.value -> 'input' AS body
FROM run r, json_each(r.plan, '$.steps') s WHERE s.value -> 'input' IS NOT NULL
UNION ALL
SELECT r.run_id, s.value ->> 'id', 'undo-input', NULL, s.value -> '$.compensation.input'
FROM run r, json_each(r.plan, '$.steps') s WHERE s.value -> '$.compensation.input' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'output', NULL, c.value -> 'output' FROM run r, json_each(r.content) c WHERE c.value -> 'output' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'answer', a.key, c.value -> 'answers' -> a.key
FROM run r, json_each(r.content) c, json_each(c.value, '$.answers') a
UNION ALL
SELECT r.run_id, c.key, 'question', c.value ->> '$.question.questionId', c.value -> 'question'
FROM run r, json_each(r.content) c WHERE c.value -> 'question' IS NOT NULL;

CREATE VIEW coord_v1_claims AS
SELECT run_id, step_id, attempt, compensating, agent_type, tenant, state, owner, epoch, crashes, expires_at, cancel_requested, created_at, claimed_at
FROM step_claim;

CREATE VIEW monitor_run_source AS
SELECT run_id, version AS row_version, tenant, name, lower(status) AS status, reason, requester, business_scope, accepted_at, deadline_at, ended_at,
       failed_step, steps, trace_parent
FROM run;

CREATE TABLE monitor_run (
    run_id TEXT NOT NULL PRIMARY KEY, tenant TEXT NOT NULL, name TEXT NOT NULL, status TEXT NOT NULL, reason TEXT, requester TEXT NOT NULL, business_scope TEXT,
    accepted_at INTEGER NOT NULL, updated_at INTEGER NOT NULL, deadline_at INTEGER, ended_at INTEGER, duration_ms INTEGER,
    failed_step TEXT, failed_detail TEXT, steps_done INTEGER NOT NULL, steps INTEGER NOT NULL, retries INTEGER NOT NULL,
    current_step TEXT, wait_kind TEXT, waits_for TEXT, wait_ends_at INTEGER, in_doubt INTEGER NOT NULL, questions INTEGER NOT NULL,
    agents TEXT NOT NULL, tokens INTEGER NOT NULL, cost_micro_usd INTEGER NOT NULL, stuck TEXT, version INTEGER NOT NULL,
    tags TEXT NOT NULL, search TEXT NOT NULL
);
CREATE INDEX ix_monitor_run_accepted ON monitor_run (accepted_at, run_id);
CREATE INDEX ix_monitor_run_status ON monitor_run (status, accepted_at, run_id);
CREATE INDEX ix_monitor_run_quiet ON monitor_run (updated_at) WHERE ended_at IS NULL;
CREATE INDEX ix_monitor_run_version ON monitor_run (version);

CREATE TABLE monitor_count (status TEXT NOT NULL PRIMARY KEY, runs INTEGER NOT NULL);

CREATE TABLE monitor_projection (
    name TEXT NOT NULL PRIMARY KEY, position INTEGER NOT NULL, version INTEGER NOT NULL, filled INTEGER NOT NULL, fill_at INTEGER, fill_id TEXT, changed_at INTEGER NOT NULL
);

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261127093048_RunList', '10.0.15');

CREATE INDEX ix_monitor_run_updated ON monitor_run (updated_at, run_id);
CREATE INDEX ix_monitor_run_cost ON monitor_run (cost_micro_usd, run_id);

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261127132833_RunListTails', '10.0.15');

CREATE TABLE "monitor_answer" (
    "subject" TEXT NOT NULL CONSTRAINT "pk_monitor_answer" PRIMARY KEY,
    "actor" TEXT NOT NULL,
    "at" INTEGER NOT NULL
);

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261127133126_Answers', '10.0.15');

DROP VIEW coord_v1_claims;
CREATE VIEW coord_v1_claims AS SELECT run_id, step_id, attempt, compensating, agent_type, tenant, state, owner, epoch, crashes, expires_at, cancel_requested, created_at, claimed_at, needs_contract, needs_definition FROM step_claim;

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261219174005_ClaimNeeds', '10.0.15');

CREATE TABLE monitor_figure (
    span TEXT NOT NULL, at INTEGER NOT NULL, agent_type TEXT NOT NULL, figures TEXT NOT NULL, PRIMARY KEY (span, at, agent_type)
);

CREATE TABLE monitor_figure_feed (name TEXT NOT NULL PRIMARY KEY, position TEXT NOT NULL, since INTEGER NOT NULL, changed_at INTEGER NOT NULL);

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261221211505_FiguresOverTime', '10.0.15');

CREATE TABLE "monitor_matter" (
    "id" TEXT NOT NULL CONSTRAINT "pk_monitor_matter" PRIMARY KEY,
    "topic" TEXT NOT NULL,
    "kind" TEXT NOT NULL,
    "title" TEXT NOT NULL,
    "href" TEXT NOT NULL,
    "seen_at" INTEGER NOT NULL,
    "last_seen_at" INTEGER NOT NULL,
    "ended_at" INTEGER NULL
);

CREATE TABLE "monitor_notice" (
    "id" TEXT NOT NULL CONSTRAINT "pk_monitor_notice" PRIMARY KEY,
    "matter_id" TEXT NOT NULL,
    "receiver" TEXT NOT NULL,
    "number" INTEGER NOT NULL,
    "body" TEXT NOT NULL,
    "status" TEXT NOT NULL,
    "tries" INTEGER NOT NULL,
    "created_at" INTEGER NOT NULL,
    "due_at" INTEGER NOT NULL,
    "settled_at" INTEGER NULL,
    "error" TEXT NULL
);

CREATE TABLE "monitor_turn" (
    "name" TEXT NOT NULL CONSTRAINT "pk_monitor_turn" PRIMARY KEY,
    "owner" TEXT NOT NULL,
    "until_at" INTEGER NOT NULL
);

CREATE UNIQUE INDEX "ix_monitor_matter_open" ON "monitor_matter" ("topic") WHERE ended_at IS NULL;

CREATE INDEX "ix_monitor_notice_created_at" ON "monitor_notice" ("created_at");

CREATE UNIQUE INDEX "ix_monitor_notice_matter_id_receiver_number" ON "monitor_notice" ("matter_id", "receiver", "number");

CREATE INDEX "ix_monitor_notice_waiting" ON "monitor_notice" ("due_at") WHERE status = 'waiting';

CREATE VIEW monitor_journal_body AS SELECT run_id, seq, at, step_id, args, result FROM effect_journal;

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261221215740_Notices', '10.0.15');

CREATE VIEW coord_v1_waits AS
SELECT run_id, step_id, status, attempt, agent_type,
       CASE WHEN state = 'reported' THEN reported ELSE state END AS reason,
       CASE WHEN state = 'queued' THEN 'agent ' || agent_type
            WHEN state = 'no-compatible-worker' THEN 'agent ' || agent_type || ' with ' || needs
            WHEN state = 'paused' THEN 'the end of a stop'
            WHEN state = 'suspended' THEN 'a child run or the end of a backoff'
            ELSE waiting_on END AS waits_for,
       CASE WHEN state = 'queued' THEN COALESCE(expires_at, sent_at)
            WHEN state <> 'ballot' AND accounted_until > sent_at THEN accounted_until ELSE sent_at END AS since,
       CASE WHEN state = 'reported' THEN reported_end WHEN status NOT IN ('dispatched', 'compensating') THEN wait_ends_at END AS ends_at
FROM (SELECT r.run_id, s.value ->> 'id' AS step_id, s.value ->> 'status' AS status, s.value ->> 'attempt' AS attempt,
             COALESCE(c.agent_type, s.value ->> 'agentType') AS agent_type, s.value ->> 'waitingOn' AS waiting_on,
             s.value -> 'wait' ->> 'reason' AS reported, c.expires_at,
             CAST(ROUND(unixepoch(s.value -> 'wait' ->> 'until', 'subsec') * 1000) AS INTEGER) * 1000 AS reported_end,
             CAST(ROUND(unixepoch(s.value ->> 'sentAt', 'subsec') * 1000) AS INTEGER) * 1000 AS sent_at,
             CAST(ROUND(unixepoch(s.value ->> 'accountedUntil', 'subsec') * 1000) AS INTEGER) * 1000 AS accounted_until,
             CAST(ROUND(unixepoch(s.value ->> 'waitEndsAt', 'subsec') * 1000) AS INTEGER) * 1000 AS wait_ends_at,
             COALESCE('contract ' || c.needs_contract || COALESCE(', definition ' || c.needs_definition, ''), 'definition ' || c.needs_definition) AS needs,
             CASE WHEN s.value ->> 'status' IN ('retry-wait', 'compensation-wait') THEN 'backoff'
                  WHEN s.value ->> 'status' = 'input-wait' THEN 'human-input'
                  WHEN s.value ->> 'status' = 'ballot-wait' THEN 'ballot'
                  WHEN s.value ->> 'status' NOT IN ('dispatched', 'compensating') OR c.state = 'done' THEN NULL
                  -- An external worker takes no claim, so only its own report says that it waits.
                  WHEN c.id IS NULL AND s.value -> 'wait' ->> 'reason' IS NOT NULL THEN 'reported'
                  WHEN c.id IS NULL THEN CASE WHEN NOT EXISTS (SELECT 1 FROM agent_type t WHERE t.agent_type = s.value ->> 'agentType' AND NOT t.claims) THEN 'queued' END
                  WHEN c.expires_at <= CAST(unixepoch('subsec') * 1000000 AS INTEGER) THEN 'queued'
                  WHEN c.owner IS NOT NULL THEN NULL
                  WHEN c.needs_contract IS NOT NULL OR c.needs_definition IS NOT NULL THEN 'no-compatible-worker'
                  WHEN s.value -> 'wait' ->> 'reason' IS NOT NULL THEN 'reported'
                  -- The worker's report has not arrived, or its release sends none.
                  WHEN c.held THEN 'paused' ELSE 'suspended' END AS state
      FROM run r CROSS JOIN json_each(r.steps) AS s
      LEFT JOIN step_claim c ON c.run_id = r.run_id AND c.step_id = s.value ->> 'id' AND c.attempt = s.value ->> 'attempt'
          AND c.compensating = (s.value ->> 'status' = 'compensating')
      WHERE r.ended_at IS NULL) AS steps
WHERE state IS NOT NULL;

DROP VIEW coord_v1_agent_work;
CREATE VIEW coord_v1_agent_work AS
SELECT agent_type, owner, count(*) AS claims, count(since) AS waiting, min(since) AS oldest_wait_at
FROM (SELECT agent_type, owner,
             CASE WHEN expires_at <= CAST(unixepoch('subsec') * 1000000 AS INTEGER) THEN expires_at
                  WHEN owner IS NULL AND (needs_contract IS NOT NULL OR needs_definition IS NOT NULL) THEN created_at END AS since
      FROM step_claim WHERE state = 'open') AS open
GROUP BY agent_type, owner;

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261227140000_Waits', '10.0.15');

ALTER TABLE monitor_run ADD COLUMN costs TEXT;
ALTER TABLE monitor_run ADD COLUMN total_calls INTEGER NOT NULL DEFAULT 0;
ALTER TABLE monitor_run ADD COLUMN total_micro_usd INTEGER NOT NULL DEFAULT 0;
CREATE INDEX ix_monitor_run_total ON monitor_run (total_micro_usd, run_id);

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261227150300_RunTotals', '10.0.15');

DROP VIEW coord_v1_waits;
CREATE VIEW coord_v1_waits AS
SELECT run_id, step_id, status, attempt, agent_type,
       CASE WHEN state = 'reported' THEN reported ELSE state END AS reason,
       CASE WHEN state = 'queued' THEN 'agent ' || agent_type
            WHEN state = 'no-compatible-worker' THEN 'agent ' || agent_type || ' with ' || needs
            WHEN state = 'paused' THEN 'the end of a stop'
            WHEN state = 'suspended' THEN 'a child run or the end of a backoff'
            ELSE waiting_on END AS waits_for,
       CASE WHEN state = 'queued' THEN COALESCE(expires_at, sent_at)
            WHEN state = 'lock' THEN reported_since
            WHEN state <> 'ballot' AND accounted_until > sent_at THEN accounted_until ELSE sent_at END AS since,
       CASE WHEN state = 'reported' THEN reported_end WHEN status NOT IN ('dispatched', 'compensating') THEN wait_ends_at END AS ends_at
FROM (SELECT r.run_id, s.value ->> 'id' AS step_id, s.value ->> 'status' AS status, s.value ->> 'attempt' AS attempt,
             COALESCE(c.agent_type, s.value ->> 'agentType') AS agent_type, s.value ->> 'waitingOn' AS waiting_on,
             s.value -> 'wait' ->> 'reason' AS reported, c.expires_at,
             CAST(ROUND(unixepoch(s.value -> 'wait' ->> 'until', 'subsec') * 1000) AS INTEGER) * 1000 AS reported_end,
             CAST(ROUND(unixepoch(s.value -> 'wait' ->> 'since', 'subsec') * 1000) AS INTEGER) * 1000 AS reported_since,
             CAST(ROUND(unixepoch(s.value ->> 'sentAt', 'subsec') * 1000) AS INTEGER) * 1000 AS sent_at,
             CAST(ROUND(unixepoch(s.value ->> 'accountedUntil', 'subsec') * 1000) AS INTEGER) * 1000 AS accounted_until,
             CAST(ROUND(unixepoch(s.value ->> 'waitEndsAt', 'subsec') * 1000) AS INTEGER) * 1000 AS wait_ends_at,
             COALESCE('contract ' || c.needs_contract || COALESCE(', definition ' || c.needs_definition, ''), 'definition ' || c.needs_definition) AS needs,
             CASE WHEN s.value ->> 'status' IN ('pending', 'compensation-wait') AND s.value -> 'wait' ->> 'reason' = 'lock' THEN 'lock'
                  WHEN s.value ->> 'status' IN ('retry-wait', 'compensation-wait') THEN 'backoff'
                  WHEN s.value ->> 'status' = 'input-wait' THEN 'human-input'
                  WHEN s.value ->> 'status' = 'ballot-wait' THEN 'ballot'
                  WHEN s.value ->> 'status' NOT IN ('dispatched', 'compensating') OR c.state = 'done' THEN NULL
                  -- An external worker takes no claim, so only its own report says that it waits.
                  WHEN c.id IS NULL AND s.value -> 'wait' ->> 'reason' IS NOT NULL THEN 'reported'
                  WHEN c.id IS NULL THEN CASE WHEN NOT EXISTS (SELECT 1 FROM agent_type t WHERE t.agent_type = s.value ->> 'agentType' AND NOT t.claims) THEN 'queued' END
                  WHEN c.expires_at <= CAST(unixepoch('subsec') * 1000000 AS INTEGER) THEN 'queued'
                  WHEN c.owner IS NOT NULL THEN NULL
                  WHEN c.needs_contract IS NOT NULL OR c.needs_definition IS NOT NULL THEN 'no-compatible-worker'
                  WHEN s.value -> 'wait' ->> 'reason' IS NOT NULL THEN 'reported'
                  -- The worker's report has not arrived, or its release sends none.
                  WHEN c.held THEN 'paused' ELSE 'suspended' END AS state
      FROM run r CROSS JOIN json_each(r.steps) AS s
      LEFT JOIN step_claim c ON c.run_id = r.run_id AND c.step_id = s.value ->> 'id' AND c.attempt = s.value ->> 'attempt'
          AND c.compensating = (s.value ->> 'status' = 'compensating')
      WHERE r.ended_at IS NULL) AS steps
WHERE state IS NOT NULL;

DROP VIEW coord_v1_plan_steps;
CREATE VIEW coord_v1_plan_steps AS
SELECT r.run_id, s.key AS position, s.value ->> 'id' AS step_id, s.value ->> 'agentType' AS agent_type, s.value ->> 'contract' AS contract,
       coalesce(s.value -> 'dependsOn', '[]') AS depends_on, coalesce(s.value ->> 'pivot', 0) AS pivot,
       coalesce(s.value ->> 'optional', 0) AS optional, s.value ->> '$.compensation.agentType' AS undone_by,
       s.value ->> 'agents' AS agents, s.value -> 'electorate' AS electorate,
       coalesce(s.value ->> '$.decision.policy', s.value ->> '$.agreement.policy') AS policy, (s.value -> 'decision') IS NOT NULL AS decided_first,
       s.value -> 'inputFrom' AS input_from, s.value ->> 'timeoutMs' AS timeout_ms, s.value ->> '$.retry.maxAttempts' AS max_attempts,
       s.value -> 'locks' AS locks, s.value -> 'records' AS records
FROM run r, json_each(r.plan, '$.steps') s;

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261228080500_LockWaits', '10.0.15');

ALTER TABLE monitor_run ADD COLUMN marks TEXT;
CREATE INDEX ix_monitor_run_completed ON monitor_run (tenant, name, accepted_at) WHERE status = 'completed';

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261229090300_RunMarks', '10.0.15');

CREATE TABLE monitor_usage (
    day INTEGER NOT NULL, id TEXT NOT NULL, kind TEXT NOT NULL, name TEXT NOT NULL, agent_type TEXT NOT NULL, effect_class TEXT NOT NULL,
    tenant TEXT NOT NULL, run_name TEXT NOT NULL, requester TEXT NOT NULL, started_by TEXT NOT NULL, uses INTEGER NOT NULL, last_at INTEGER NOT NULL,
    PRIMARY KEY (day, id));
CREATE INDEX ix_monitor_usage_name ON monitor_usage (kind, name, day);

CREATE TABLE monitor_usage_declared (kind TEXT NOT NULL, name TEXT NOT NULL, since INTEGER NOT NULL, PRIMARY KEY (kind, name));

CREATE TABLE monitor_usage_feed (
    id INTEGER NOT NULL PRIMARY KEY, version INTEGER NOT NULL, position TEXT NOT NULL, history_from INTEGER NOT NULL, ballots_from INTEGER NOT NULL,
    complete_since INTEGER NOT NULL, counted_until INTEGER, changed_at INTEGER NOT NULL);

CREATE TABLE monitor_usage_source (
    id TEXT NOT NULL PRIMARY KEY, journal_seq INTEGER NOT NULL, record_seq INTEGER NOT NULL, watched INTEGER NOT NULL, day INTEGER NOT NULL);
CREATE INDEX ix_monitor_usage_source_day ON monitor_usage_source (day);
CREATE INDEX ix_monitor_usage_source_watched ON monitor_usage_source (id) WHERE watched;

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261229100200_Usage', '10.0.15');

CREATE TABLE monitor_secret (name TEXT NOT NULL PRIMARY KEY, value TEXT NOT NULL);
INSERT INTO monitor_secret (name, value) VALUES ('mcp-run-id', hex(randomblob(32)));

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261229100300_Secrets', '10.0.15');

DROP VIEW coord_v1_waits;
CREATE VIEW coord_v1_waits AS
SELECT run_id, step_id, status, attempt, agent_type,
       CASE WHEN state = 'reported' THEN reported ELSE state END AS reason,
       CASE WHEN state = 'queued' THEN 'agent ' || agent_type
            WHEN state = 'no-compatible-worker' THEN 'agent ' || agent_type || ' with ' || needs
            WHEN state = 'paused' THEN 'the end of a stop'
            WHEN state = 'suspended' THEN 'a child run or the end of a backoff'
            ELSE waiting_on END AS waits_for,
       CASE WHEN state = 'queued' THEN COALESCE(expires_at, sent_at)
            WHEN state IN ('lock', 'start-time') THEN reported_since
            WHEN state <> 'ballot' AND accounted_until > sent_at THEN accounted_until ELSE sent_at END AS since,
       CASE WHEN state IN ('reported', 'start-time') THEN reported_end WHEN status NOT IN ('dispatched', 'compensating') THEN wait_ends_at END AS ends_at
FROM (SELECT r.run_id, s.value ->> 'id' AS step_id, s.value ->> 'status' AS status, s.value ->> 'attempt' AS attempt,
             COALESCE(c.agent_type, s.value ->> 'agentType') AS agent_type, s.value ->> 'waitingOn' AS waiting_on,
             s.value -> 'wait' ->> 'reason' AS reported, c.expires_at,
             CAST(ROUND(unixepoch(s.value -> 'wait' ->> 'until', 'subsec') * 1000) AS INTEGER) * 1000 AS reported_end,
             CAST(ROUND(unixepoch(s.value -> 'wait' ->> 'since', 'subsec') * 1000) AS INTEGER) * 1000 AS reported_since,
             CAST(ROUND(unixepoch(s.value ->> 'sentAt', 'subsec') * 1000) AS INTEGER) * 1000 AS sent_at,
             CAST(ROUND(unixepoch(s.value ->> 'accountedUntil', 'subsec') * 1000) AS INTEGER) * 1000 AS accounted_until,
             CAST(ROUND(unixepoch(s.value ->> 'waitEndsAt', 'subsec') * 1000) AS INTEGER) * 1000 AS wait_ends_at,
             COALESCE('contract ' || c.needs_contract || COALESCE(', definition ' || c.needs_definition, ''), 'definition ' || c.needs_definition) AS needs,
             CASE WHEN s.value ->> 'status' IN ('pending', 'compensation-wait') AND s.value -> 'wait' ->> 'reason' = 'lock' THEN 'lock'
                  WHEN s.value ->> 'status' = 'pending' AND s.value -> 'wait' ->> 'reason' = 'start-time' THEN 'start-time'
                  WHEN s.value ->> 'status' IN ('retry-wait', 'compensation-wait') THEN 'backoff'
                  WHEN s.value ->> 'status' = 'input-wait' THEN 'human-input'
                  WHEN s.value ->> 'status' = 'ballot-wait' THEN 'ballot'
                  WHEN s.value ->> 'status' NOT IN ('dispatched', 'compensating') OR c.state = 'done' THEN NULL
                  -- An external worker takes no claim, so only its own report says that it waits.
                  WHEN c.id IS NULL AND s.value -> 'wait' ->> 'reason' IS NOT NULL THEN 'reported'
                  WHEN c.id IS NULL THEN CASE WHEN NOT EXISTS (SELECT 1 FROM agent_type t WHERE t.agent_type = s.value ->> 'agentType' AND NOT t.claims) THEN 'queued' END
                  WHEN c.expires_at <= CAST(unixepoch('subsec') * 1000000 AS INTEGER) THEN 'queued'
                  WHEN c.owner IS NOT NULL THEN NULL
                  WHEN c.needs_contract IS NOT NULL OR c.needs_definition IS NOT NULL THEN 'no-compatible-worker'
                  WHEN s.value -> 'wait' ->> 'reason' IS NOT NULL THEN 'reported'
                  -- The worker's report has not arrived, or its release sends none.
                  WHEN c.held THEN 'paused' ELSE 'suspended' END AS state
      FROM run r CROSS JOIN json_each(r.steps) AS s
      LEFT JOIN step_claim c ON c.run_id = r.run_id AND c.step_id = s.value ->> 'id' AND c.attempt = s.value ->> 'attempt'
          AND c.compensating = (s.value ->> 'status' = 'compensating')
      WHERE r.ended_at IS NULL) AS steps
WHERE state IS NOT NULL;

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261229200310_StartWaits', '10.0.15');

DROP VIEW coord_v1_payloads;
CREATE VIEW coord_v1_payloads AS
SELECT r.run_id, s.value ->> 'id' AS step_id, 'input' AS kind, NULL AS name, s.value -> 'input' AS body
FROM whole_run r, json_each(r.plan, '$.steps') s WHERE s.value -> 'input' IS NOT NULL
UNION ALL
SELECT r.run_id, s.value ->> 'id', 'undo-input', NULL, s.value -> '$.compensation.input'
FROM whole_run r, json_each(r.plan, '$.steps') s WHERE s.value -> '$.compensation.input' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'output', NULL, c.value -> 'output' FROM whole_run r, json_each(r.content) c WHERE c.value -> 'output' IS NOT NULL
UNION ALL
SELECT r.run_id, c.key, 'answer', a.key, c.value -> 'answers' -> a.key
FROM whole_run r, json_each(r.content) c, json_each(c.value, '$.answers') a
UNION ALL
SELECT r.run_id, c.key, 'question', c.value ->> '$.question.questionId', c.value -> 'question'
FROM whole_run r, json_each(r.content) c WHERE c.value -> 'question' IS NOT NULL;

DROP VIEW coord_v1_waits;
CREATE VIEW coord_v1_waits AS
SELECT run_id, step_id, status, attempt, agent_type,
       CASE WHEN state = 'reported' THEN reported ELSE state END AS reason,
       CASE WHEN state = 'queued' THEN 'agent ' || agent_type
            WHEN state = 'no-compatible-worker' THEN 'agent ' || agent_type || ' with ' || needs
            WHEN state = 'paused' THEN 'the end of a stop'
            WHEN state = 'suspended' THEN 'a child run or the end of a backoff'
            ELSE waiting_on END AS waits_for,
       CASE WHEN state = 'queued' THEN COALESCE(expires_at, sent_at)
            WHEN state IN ('lock', 'start-time') THEN reported_since
            WHEN state <> 'ballot' AND accounted_until > sent_at THEN accounted_until ELSE sent_at END AS since,
       CASE WHEN state IN ('reported', 'start-time') THEN reported_end WHEN status NOT IN ('dispatched', 'compensating') THEN wait_ends_at END AS ends_at
FROM (SELECT r.run_id, s.value ->> 'id' AS step_id, s.value ->> 'status' AS status, s.value ->> 'attempt' AS attempt,
             COALESCE(c.agent_type, s.value ->> 'agentType') AS agent_type, s.value ->> 'waitingOn' AS waiting_on,
             s.value -> 'wait' ->> 'reason' AS reported, c.expires_at,
             CAST(ROUND(unixepoch(s.value -> 'wait' ->> 'until', 'subsec') * 1000) AS INTEGER) * 1000 AS reported_end,
             CAST(ROUND(unixepoch(s.value -> 'wait' ->> 'since', 'subsec') * 1000) AS INTEGER) * 1000 AS reported_since,
             CAST(ROUND(unixepoch(s.value ->> 'sentAt', 'subsec') * 1000) AS INTEGER) * 1000 AS sent_at,
             CAST(ROUND(unixepoch(s.value ->> 'accountedUntil', 'subsec') * 1000) AS INTEGER) * 1000 AS accounted_until,
             CAST(ROUND(unixepoch(s.value ->> 'waitEndsAt', 'subsec') * 1000) AS INTEGER) * 1000 AS wait_ends_at,
             COALESCE('contract ' || c.needs_contract || COALESCE(', definition ' || c.needs_definition, ''), 'definition ' || c.needs_definition) AS needs,
             CASE WHEN s.value ->> 'status' IN ('pending', 'compensation-wait') AND s.value -> 'wait' ->> 'reason' = 'lock' THEN 'lock'
                  WHEN s.value ->> 'status' = 'pending' AND s.value -> 'wait' ->> 'reason' = 'start-time' THEN 'start-time'
                  WHEN s.value ->> 'status' IN ('retry-wait', 'compensation-wait') THEN 'backoff'
                  WHEN s.value ->> 'status' = 'input-wait' THEN 'human-input'
                  WHEN s.value ->> 'status' = 'ballot-wait' THEN 'ballot'
                  WHEN s.value ->> 'status' NOT IN ('dispatched', 'compensating') OR c.state = 'done' THEN NULL
                  -- An external worker takes no claim, so only its own report says that it waits.
                  WHEN c.id IS NULL AND s.value -> 'wait' ->> 'reason' IS NOT NULL THEN 'reported'
                  WHEN c.id IS NULL THEN CASE WHEN NOT EXISTS (SELECT 1 FROM agent_type t WHERE t.agent_type = s.value ->> 'agentType' AND NOT t.claims) THEN 'queued' END
                  WHEN c.expires_at <= CAST(unixepoch('subsec') * 1000000 AS INTEGER) THEN 'queued'
                  WHEN c.owner IS NOT NULL THEN NULL
                  WHEN c.needs_contract IS NOT NULL OR c.needs_definition IS NOT NULL THEN 'no-compatible-worker'
                  WHEN s.value -> 'wait' ->> 'reason' IS NOT NULL THEN 'reported'
                  -- The worker's report has not arrived, or its release sends none.
                  WHEN c.held THEN 'paused' ELSE 'suspended' END AS state
      FROM whole_run r CROSS JOIN json_each(r.steps) AS s
      LEFT JOIN step_claim c ON c.run_id = r.run_id AND c.step_id = s.value ->> 'id' AND c.attempt = s.value ->> 'attempt'
          AND c.compensating = (s.value ->> 'status' = 'compensating')
      WHERE r.ended_at IS NULL) AS steps
WHERE state IS NOT NULL;

DROP VIEW monitor_run_source;
CREATE VIEW monitor_run_source AS
SELECT run_id, version AS row_version, tenant, name, lower(status) AS status, reason, requester, business_scope, accepted_at, deadline_at, ended_at,
       failed_step, steps, trace_parent
FROM whole_run;

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261231090100_SplitRuns', '10.0.15');

CREATE TABLE monitor_quote (matter_id TEXT NOT NULL, source_id TEXT NOT NULL, PRIMARY KEY (matter_id, source_id));
CREATE INDEX ix_monitor_quote_source ON monitor_quote (source_id);
ALTER TABLE monitor_matter ADD COLUMN attributed INTEGER NOT NULL DEFAULT 0;
ALTER TABLE monitor_notice ADD COLUMN attributed INTEGER NOT NULL DEFAULT 0;
CREATE INDEX ix_monitor_matter_unattributed ON monitor_matter (id) WHERE NOT attributed;
CREATE INDEX ix_monitor_notice_unattributed ON monitor_notice (id) WHERE NOT attributed;
CREATE INDEX ix_monitor_usage_requester ON monitor_usage (substr(requester, 1, 200), day);
CREATE INDEX ix_monitor_operation_item_run ON monitor_operation_item (substr(target, 9, 36));

INSERT INTO "__migrations_monitor" ("MigrationId", "ProductVersion")
VALUES ('20261231130400_ErasableCopies', '10.0.15');
