CREATE TABLE IF NOT EXISTS "__migrations_runs" (
    "MigrationId" TEXT NOT NULL CONSTRAINT "PK___migrations_runs" PRIMARY KEY,
    "ProductVersion" TEXT NOT NULL
);

CREATE TABLE "agent_instance" (
    "agent_type" TEXT NOT NULL,
    "instance" TEXT NOT NULL,
    "build" TEXT NOT NULL,
    "contracts" TEXT NOT NULL,
    "compensates" INTEGER NOT NULL,
    "last_seen_at" INTEGER NOT NULL,
    CONSTRAINT "pk_agent_instance" PRIMARY KEY ("agent_type", "instance")
);

CREATE TABLE "agent_type" (
    "agent_type" TEXT NOT NULL CONSTRAINT "pk_agent_type" PRIMARY KEY,
    "first_seen_at" INTEGER NOT NULL
);

CREATE TABLE "run" (
    "run_id" TEXT NOT NULL CONSTRAINT "pk_run" PRIMARY KEY,
    "version" INTEGER NOT NULL,
    "status" TEXT NOT NULL,
    "tenant" TEXT NOT NULL,
    "requester" TEXT NOT NULL,
    "business_scope" TEXT NULL,
    "name" TEXT NOT NULL,
    "plan_hash" TEXT NOT NULL,
    "plan" TEXT NOT NULL,
    "steps" TEXT NOT NULL,
    "content" TEXT NULL,
    "accepted_at" INTEGER NOT NULL,
    "deadline_at" INTEGER NOT NULL,
    "ended_at" INTEGER NULL,
    "reason" TEXT NULL,
    "failed_step" TEXT NULL,
    "ending" TEXT NULL,
    "history_count" INTEGER NOT NULL,
    "compensated" TEXT NOT NULL,
    "outputs" TEXT NULL,
    "transaction_id" TEXT NOT NULL,
    "hops" INTEGER NOT NULL,
    "trace_parent" TEXT NULL
);

CREATE TABLE "run_history" (
    "run_id" TEXT NOT NULL,
    "seq" INTEGER NOT NULL,
    "at" INTEGER NOT NULL,
    "type" TEXT NOT NULL,
    "step_id" TEXT NULL,
    "attempt" INTEGER NULL,
    "message_id" TEXT NOT NULL,
    "causation_id" TEXT NULL,
    "data" TEXT NULL,
    CONSTRAINT "pk_run_history" PRIMARY KEY ("run_id", "seq")
);

CREATE TABLE "run_join" (
    "run_id" TEXT NOT NULL CONSTRAINT "pk_run_join" PRIMARY KEY,
    "joined_run_id" TEXT NOT NULL,
    "at" INTEGER NOT NULL
);

CREATE TABLE "run_rejection" (
    "message_id" TEXT NOT NULL CONSTRAINT "pk_run_rejection" PRIMARY KEY,
    "run_id" TEXT NOT NULL,
    "tenant" TEXT NOT NULL,
    "at" INTEGER NOT NULL,
    "reason" TEXT NOT NULL,
    "problems" TEXT NOT NULL
);

CREATE TABLE "run_scope" (
    "tenant" TEXT NOT NULL,
    "requester" TEXT NOT NULL,
    "scope" TEXT NOT NULL,
    "run_id" TEXT NOT NULL,
    CONSTRAINT "pk_run_scope" PRIMARY KEY ("tenant", "requester", "scope")
);

CREATE INDEX "ix_run_accepted_at" ON "run" ("accepted_at");

CREATE INDEX "ix_run_rejection_run_id" ON "run_rejection" ("run_id");

CREATE TRIGGER run_history_no_update BEFORE UPDATE ON run_history
BEGIN SELECT RAISE(ABORT, 'run_history is append-only: UPDATE is refused'); END;

CREATE TRIGGER run_history_no_delete BEFORE DELETE ON run_history
WHEN NOT EXISTS (SELECT 1 FROM run WHERE run_id = OLD.run_id AND ended_at IS NOT NULL)
BEGIN SELECT RAISE(ABORT, 'run_history is append-only: DELETE is refused'); END;

CREATE VIEW coord_v1_runs AS
SELECT r.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at,
       r.ended_at, r.failed_step, r.compensated, r.outputs, r.transaction_id, NULL AS joined_run_id
FROM run r
UNION ALL
SELECT j.run_id, r.tenant, r.name, lower(r.status), r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at,
       r.ended_at, r.failed_step, r.compensated, r.outputs, r.transaction_id, r.run_id
FROM run_join j JOIN run r ON r.run_id = j.joined_run_id;

CREATE VIEW coord_v1_steps AS
SELECT r.run_id, s.key AS position, s.value ->> 'id' AS step_id, s.value ->> 'agentType' AS agent_type,
       s.value ->> 'status' AS status, s.value ->> 'attempt' AS attempt, s.value ->> 'reason' AS reason, s.value ->> 'detail' AS detail,
       s.value ->> 'incidentId' AS incident_id, s.value ->> 'waitingOn' AS waiting_on,
       CAST(ROUND(unixepoch(s.value ->> 'waitEndsAt', 'subsec') * 1000) AS INTEGER) * 1000 AS wait_ends_at, s.value ->> 'questionId' AS question_id,
       s.value ->> 'percent' AS percent, s.value ->> 'note' AS note, s.value ->> 'completedAs' AS completed_as,
       coalesce(s.value ->> 'inDoubt', 0) AS in_doubt,
       CAST(ROUND(unixepoch(s.value ->> 'startedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS started_at,
       CAST(ROUND(unixepoch(s.value ->> 'endedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS ended_at
FROM run r, json_each(r.steps) s;

CREATE VIEW coord_v1_history AS
SELECT run_id, seq AS id, at, type AS event, step_id, attempt, data AS detail, message_id, causation_id FROM run_history;

CREATE VIEW coord_v1_rejections AS
SELECT run_id, tenant, at, reason, problems FROM run_rejection;

CREATE VIEW coord_v1_agents AS
SELECT agent_type, instance, build, contracts, compensates, last_seen_at FROM agent_instance;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261124014412_InitialRuns', '10.0.15');

CREATE INDEX "ix_run_rejection_at" ON "run_rejection" ("at");

CREATE INDEX "ix_run_join_joined_run_id" ON "run_join" ("joined_run_id");

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261126165225_RunRetention', '10.0.15');

ALTER TABLE "agent_type" ADD "claims" INTEGER NOT NULL DEFAULT 0;

CREATE TABLE "agent_contract" (
    "agent_type" TEXT NOT NULL,
    "contract" TEXT NOT NULL,
    CONSTRAINT "pk_agent_contract" PRIMARY KEY ("agent_type", "contract")
);

CREATE TABLE "agent_order" (
    "token" TEXT NOT NULL CONSTRAINT "pk_agent_order" PRIMARY KEY,
    "agent_type" TEXT NOT NULL,
    "time_ms" INTEGER NOT NULL,
    "sent_at" INTEGER NULL,
    "created_at" INTEGER NOT NULL
);

CREATE INDEX "ix_agent_order_held" ON "agent_order" ("agent_type", "created_at") WHERE sent_at IS NULL;

CREATE INDEX "ix_agent_order_sent" ON "agent_order" ("agent_type") WHERE sent_at IS NOT NULL;

INSERT INTO agent_contract (agent_type, contract)
SELECT DISTINCT i.agent_type, c.value FROM agent_instance i, json_each(i.contracts) c;

DROP VIEW coord_v1_steps;
CREATE VIEW coord_v1_steps AS
SELECT r.run_id, s.key AS position, s.value ->> 'id' AS step_id, s.value ->> 'agentType' AS agent_type,
       s.value ->> 'status' AS status, s.value ->> 'attempt' AS attempt, s.value ->> 'reason' AS reason, s.value ->> 'detail' AS detail,
       s.value ->> 'incidentId' AS incident_id, s.value ->> 'waitingOn' AS waiting_on,
       CAST(ROUND(unixepoch(s.value ->> 'waitEndsAt', 'subsec') * 1000) AS INTEGER) * 1000 AS wait_ends_at, s.value ->> 'questionId' AS question_id,
       s.value ->> 'percent' AS percent, s.value ->> 'note' AS note, s.value ->> 'completedAs' AS completed_as,
       coalesce(s.value ->> 'inDoubt', 0) AS in_doubt,
       CAST(ROUND(unixepoch(s.value ->> 'startedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS started_at,
       CAST(ROUND(unixepoch(s.value ->> 'endedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS ended_at,
       CAST(ROUND(unixepoch(s.value ->> 'sentAt', 'subsec') * 1000) AS INTEGER) * 1000 AS sent_at,
       s.value ->> 'waitedMs' AS waited_ms, s.value ->> 'workedMs' AS worked_ms
FROM run r, json_each(r.steps) s;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261219173418_AgentsAndTheirContracts', '10.0.15');

ALTER TABLE "run" ADD "parent_call" TEXT NULL;

ALTER TABLE "run" ADD "parent_run_id" TEXT NULL;

ALTER TABLE "run" ADD "parent_step_id" TEXT NULL;

CREATE TABLE "run_child" (
    "run_id" TEXT NOT NULL CONSTRAINT "pk_run_child" PRIMARY KEY,
    "parent_run_id" TEXT NOT NULL,
    "root_run_id" TEXT NOT NULL,
    "depth" INTEGER NOT NULL
);

CREATE INDEX "ix_run_child_parent_run_id" ON "run_child" ("parent_run_id");

CREATE INDEX "ix_run_child_root_run_id" ON "run_child" ("root_run_id");

CREATE VIEW coord_v1_children AS
SELECT c.run_id, c.parent_run_id, r.parent_step_id, r.parent_call AS call, c.root_run_id, c.depth, r.tenant, r.name, lower(r.status) AS status,
       r.accepted_at, r.ended_at
FROM run_child c JOIN run r ON r.run_id = c.run_id;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261221183515_RunTrees', '10.0.15');

ALTER TABLE "run" ADD "stood_until" INTEGER NULL;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261221185050_Stops', '10.0.15');

ALTER TABLE "agent_type" ADD "contact" TEXT NULL;

ALTER TABLE "agent_type" ADD "owner" TEXT NULL;

ALTER TABLE "agent_type" ADD "purpose" TEXT NULL;

ALTER TABLE "agent_type" ADD "tools" TEXT NULL;

CREATE VIEW coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at FROM agent_type;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261221215326_AgentOwners', '10.0.15');

ALTER TABLE "run" ADD "watched_by" TEXT NULL;

ALTER TABLE "run_rejection" ADD "watched_by" TEXT NULL;

CREATE VIEW own_run AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail FROM run r
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail FROM run_join j JOIN run r ON r.run_id = j.joined_run_id;

CREATE VIEW own_rejection AS SELECT r.run_id, r.at, r.reason, r.problems FROM run_rejection r;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261221224904_Watchers', '10.0.15');

ALTER TABLE "agent_type" ADD "call_depth" INTEGER NULL;

ALTER TABLE "agent_type" ADD "called_runs" INTEGER NULL;

DROP VIEW coord_v1_agent_types;
CREATE VIEW coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at, call_depth, called_runs FROM agent_type;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261222011113_CallLimits', '10.0.15');

ALTER TABLE "run" ADD "not_compensated" TEXT NULL;

DROP VIEW coord_v1_runs;
CREATE VIEW coord_v1_runs AS
SELECT r.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at, r.failed_step, r.compensated, r.outputs, r.transaction_id, NULL AS joined_run_id, r.not_compensated FROM run r
UNION ALL
SELECT j.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at, r.failed_step, r.compensated, r.outputs, r.transaction_id, r.run_id, r.not_compensated FROM run_join j JOIN run r ON r.run_id = j.joined_run_id;

DROP VIEW own_run;
CREATE VIEW own_run AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated FROM run r
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated FROM run_join j JOIN run r ON r.run_id = j.joined_run_id;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261222011644_NotCompensated', '10.0.15');

ALTER TABLE run ADD COLUMN budgets TEXT;
INSERT INTO run_chain (run_id, origin_run_id, chain_id, kind, requester, streak, at)
SELECT c.run_id, c.parent_run_id, c.root_run_id, 'child', COALESCE(root.requester, r.requester), 0, r.accepted_at
FROM run_child c JOIN run r ON r.run_id = c.run_id LEFT JOIN run root ON root.run_id = c.root_run_id WHERE TRUE ON CONFLICT DO NOTHING;
INSERT INTO run_chain (run_id, origin_run_id, chain_id, kind, requester, streak, at)
SELECT upper(h.data ->> 'ballot'), r.run_id, COALESCE(c.chain_id, r.run_id), 'ballot', COALESCE(c.requester, r.requester), 0, h.at
FROM run_history h JOIN run r ON r.run_id = h.run_id LEFT JOIN run_chain c ON c.run_id = r.run_id
WHERE h.type = 'ballot-opened' ON CONFLICT DO NOTHING;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261227150200_RunBudgets', '10.0.15');

ALTER TABLE run ADD COLUMN locks TEXT;
ALTER TABLE run ADD COLUMN lock_version INTEGER CONSTRAINT run_with_locks_needs_a_newer_host CHECK (lock_version IS NULL OR lock_version = version);
ALTER TABLE run ADD COLUMN priority TEXT;
ALTER TABLE run ADD COLUMN fairness_key TEXT;

CREATE TABLE lock_token (value INTEGER NOT NULL);
INSERT INTO lock_token VALUES (0);

-- One row per name of a request. The step id is empty for the locks of a run.
CREATE TABLE lock_request (
    run_id TEXT NOT NULL, step_id TEXT NOT NULL, undo INTEGER NOT NULL, name TEXT NOT NULL, asked_at INTEGER NOT NULL, tenant TEXT NOT NULL,
    scope TEXT NOT NULL, path TEXT NOT NULL, width INTEGER NOT NULL, agent_type TEXT, ticket INTEGER NOT NULL, granted_at INTEGER, closed_until INTEGER,
    released_by TEXT, PRIMARY KEY (run_id, step_id, undo, name, asked_at));
CREATE INDEX ix_lock_request_queue ON lock_request (tenant, name, ticket) WHERE granted_at IS NULL AND scope = '';
CREATE INDEX ix_lock_request_inside ON lock_request (tenant, name) WHERE granted_at IS NOT NULL OR scope <> '';

CREATE TABLE shared_record (
    tenant TEXT NOT NULL, name TEXT NOT NULL, version INTEGER NOT NULL, value TEXT NOT NULL, run_id TEXT, step_id TEXT, written_by TEXT NOT NULL,
    written_at INTEGER NOT NULL, replaced_at INTEGER, PRIMARY KEY (tenant, name, version));
CREATE INDEX ix_shared_record_replaced ON shared_record (replaced_at) WHERE replaced_at IS NOT NULL;
CREATE INDEX ix_shared_record_current ON shared_record (tenant, name) WHERE replaced_at IS NULL;

CREATE VIEW coord_v1_locks AS
SELECT tenant, name, run_id, NULLIF(step_id, '') AS step_id, undo AS compensating, agent_type,
       CASE WHEN closed_until IS NOT NULL THEN 'closed' WHEN granted_at IS NULL THEN 'waiting' WHEN path = scope THEN 'inherited' ELSE 'held' END AS state,
       scope <> '' AS nested, CASE WHEN granted_at IS NULL THEN ticket END AS ticket, asked_at, granted_at, closed_until, released_by, scope, path
FROM lock_request;

CREATE VIEW coord_v1_records AS
SELECT tenant, name, version, value, run_id, step_id, written_by, written_at, replaced_at FROM shared_record;

DROP VIEW coord_v1_runs;
CREATE VIEW coord_v1_runs AS
SELECT r.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at,
       r.failed_step, r.compensated, r.outputs, r.transaction_id, NULL AS joined_run_id, r.not_compensated, COALESCE(r.priority, 'normal') AS priority, r.fairness_key, r.plan -> 'locks' AS locks
FROM run r
UNION ALL
SELECT j.run_id, r.tenant, r.name, lower(r.status) AS status, r.reason, r.requester, r.business_scope, r.accepted_at, r.deadline_at, r.ended_at,
       r.failed_step, r.compensated, r.outputs, r.transaction_id, r.run_id, r.not_compensated, COALESCE(r.priority, 'normal') AS priority, r.fairness_key, r.plan -> 'locks' AS locks
FROM run_join j JOIN run r ON r.run_id = j.joined_run_id;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261228080100_Locks', '10.0.15');

ALTER TABLE agent_order ADD COLUMN turn_rank INTEGER NOT NULL DEFAULT 2;
ALTER TABLE agent_order ADD COLUMN tenant TEXT NOT NULL DEFAULT '';
ALTER TABLE agent_order ADD COLUMN fairness_key TEXT NOT NULL DEFAULT '';
CREATE INDEX ix_agent_order_lane ON agent_order (agent_type, turn_rank, tenant, fairness_key, created_at) WHERE sent_at IS NULL;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261228080300_CommandLanes', '10.0.15');

CREATE TABLE run_rerun (
    run_id TEXT NOT NULL PRIMARY KEY, source_run_id TEXT NOT NULL, original_run_id TEXT NOT NULL, from_step TEXT, requested_by TEXT NOT NULL);
CREATE INDEX ix_run_rerun_source ON run_rerun (source_run_id);
CREATE INDEX ix_run_rerun_original ON run_rerun (original_run_id);

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261229090200_Reruns', '10.0.15');

ALTER TABLE agent_type ADD COLUMN mcp_servers TEXT;
ALTER TABLE agent_instance ADD COLUMN interval_ms INTEGER;
CREATE TABLE contract_schema (
    agent_type TEXT NOT NULL, contract TEXT NOT NULL, hash TEXT NOT NULL, input_schema TEXT, output_schema TEXT, build TEXT NOT NULL,
    first_seen_at INTEGER NOT NULL, last_seen_at INTEGER NOT NULL, accepted_at INTEGER,
    PRIMARY KEY (agent_type, contract, hash));
CREATE TABLE contract_deprecation (
    agent_type TEXT NOT NULL, contract TEXT NOT NULL, deprecated_from INTEGER, retired_from INTEGER, successor TEXT, announced TEXT,
    PRIMARY KEY (agent_type, contract));
DROP VIEW coord_v1_agent_types;
CREATE VIEW coord_v1_agent_types AS
SELECT agent_type, owner, contact, purpose, tools, first_seen_at, call_depth, called_runs, mcp_servers FROM agent_type;
DROP VIEW coord_v1_agents;
CREATE VIEW coord_v1_agents AS
SELECT agent_type, instance, build, contracts, compensates, last_seen_at, interval_ms FROM agent_instance;
CREATE VIEW coord_v1_agent_contracts AS
SELECT c.agent_type, c.contract, s.input_schema, s.output_schema, a.announced_at, d.deprecated_from, d.retired_from, d.successor
FROM (SELECT agent_type, contract FROM agent_contract UNION SELECT agent_type, contract FROM contract_deprecation) c
LEFT JOIN contract_deprecation d ON d.agent_type = c.agent_type AND d.contract = c.contract
LEFT JOIN (SELECT agent_type, contract, max(last_seen_at) AS announced_at FROM contract_schema GROUP BY agent_type, contract) a
    ON a.agent_type = c.agent_type AND a.contract = c.contract
LEFT JOIN contract_schema s ON s.agent_type = c.agent_type AND s.contract = c.contract AND s.hash = (
    SELECT l.hash FROM contract_schema l WHERE l.agent_type = c.agent_type AND l.contract = c.contract
        AND l.last_seen_at > a.announced_at - 90000000
    ORDER BY l.accepted_at IS NULL, l.accepted_at DESC, l.first_seen_at DESC, l.hash LIMIT 1);

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261229100000_Registry', '10.0.15');

CREATE TABLE feed_event (
    root_id TEXT NOT NULL, seq INTEGER NOT NULL, run_id TEXT NOT NULL, step_id TEXT NOT NULL, type TEXT NOT NULL, at INTEGER NOT NULL,
    attempt INTEGER, status TEXT, reason TEXT, name TEXT, percent INTEGER, ballot_id TEXT, text TEXT, PRIMARY KEY (root_id, seq));
CREATE INDEX ix_feed_event_step ON feed_event (run_id, step_id, type, seq);
CREATE INDEX ix_feed_event_ballot ON feed_event (run_id) WHERE type = 'ballot-opened';
CREATE INDEX ix_feed_event_progress ON feed_event (at) WHERE type = 'progress';
CREATE TABLE feed_run (
    run_id TEXT NOT NULL PRIMARY KEY, root_id TEXT NOT NULL, version INTEGER NOT NULL, status TEXT NOT NULL, voting INTEGER NOT NULL,
    copied INTEGER NOT NULL, upto INTEGER NOT NULL, due INTEGER NOT NULL);
CREATE INDEX ix_feed_run_root ON feed_run (root_id);
CREATE TABLE feed_step (
    run_id TEXT NOT NULL, step_id TEXT NOT NULL, attempt INTEGER NOT NULL, epoch INTEGER NOT NULL, number INTEGER NOT NULL, closed INTEGER NOT NULL,
    written_at INTEGER NOT NULL, expired INTEGER NOT NULL, PRIMARY KEY (run_id, step_id));
CREATE INDEX ix_feed_step_live ON feed_step (run_id) WHERE NOT expired;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261229200100_LiveFeed', '10.0.15');

ALTER TABLE run ADD COLUMN tree_root_id TEXT;

CREATE TABLE run_message (
    seq INTEGER PRIMARY KEY, run_id TEXT NOT NULL, id TEXT NOT NULL, name TEXT NOT NULL, bytes INTEGER NOT NULL, sent_at INTEGER NOT NULL, sent_by TEXT,
    tenant TEXT, early INTEGER NOT NULL, read_at INTEGER, read_by TEXT, problem TEXT, payload TEXT NOT NULL);
CREATE UNIQUE INDEX ix_run_message_id ON run_message (run_id, id);
CREATE INDEX ix_run_message_unread ON run_message (run_id, name, seq) WHERE read_at IS NULL;
CREATE INDEX ix_run_message_early ON run_message (sent_at) WHERE early;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261229200200_Messages', '10.0.15');

CREATE TABLE schedule (
    id TEXT NOT NULL PRIMARY KEY, tenant text NOT NULL, name text NOT NULL,
    cron text NOT NULL, zone text NOT NULL, overlap text NOT NULL, catch_up_ms INTEGER NOT NULL, deadline_ms INTEGER,
    priority text, fairness_key text, plan_name text NOT NULL, plan text NOT NULL,
    next_at INTEGER, handled_at INTEGER, paused INTEGER NOT NULL DEFAULT FALSE,
    skipped INTEGER NOT NULL DEFAULT 0, missed INTEGER NOT NULL DEFAULT 0, error text,
    last_run_id TEXT, last_run_at INTEGER, last_submitted_at INTEGER, deleted_at INTEGER);
CREATE UNIQUE INDEX ix_schedule_name ON schedule (tenant, name);
CREATE INDEX ix_schedule_next ON schedule (next_at) WHERE next_at IS NOT NULL;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261229200300_Schedules', '10.0.15');

CREATE TABLE run_label (
    run_id TEXT NOT NULL, label TEXT NOT NULL, tenant TEXT NOT NULL, kind TEXT NOT NULL, run_ended_at INTEGER,
    PRIMARY KEY (run_id, label));
CREATE INDEX ix_run_label_label ON run_label (label);
CREATE INDEX ix_run_label_retired ON run_label (run_ended_at) WHERE run_ended_at IS NOT NULL;

DROP VIEW own_run;
CREATE VIEW own_run AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND instr(r.steps, '"missing":') > 0 THEN (SELECT json_group_array(m.entry) FROM (
           SELECT (s.value ->> 'id') || ': ' || w.value AS entry FROM json_each(r.steps) s, json_each(s.value, '$.missing') w
           ORDER BY s.key, w.key LIMIT 100) m) END AS missing FROM run r
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND instr(r.steps, '"missing":') > 0 THEN (SELECT json_group_array(m.entry) FROM (
           SELECT (s.value ->> 'id') || ': ' || w.value AS entry FROM json_each(r.steps) s, json_each(s.value, '$.missing') w
           ORDER BY s.key, w.key LIMIT 100) m) END AS missing FROM run_join j JOIN run r ON r.run_id = j.joined_run_id;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261231050000_Labels', '10.0.15');

CREATE TABLE run_step (
    run_id TEXT NOT NULL, step_id TEXT NOT NULL, position INTEGER NOT NULL, state TEXT NOT NULL, content TEXT,
    PRIMARY KEY (run_id, step_id));

CREATE VIEW whole_run AS
SELECT r.run_id, r.version, r.status, r.tenant, r.requester, r.business_scope, r.name, r.plan_hash, r.plan,
       r.accepted_at, r.deadline_at, r.ended_at, r.reason, r.failed_step, r.ending, r.history_count, r.compensated, r.outputs,
       r.transaction_id, r.hops, r.trace_parent, r.parent_call, r.parent_run_id, r.parent_step_id, r.stood_until, r.watched_by, r.not_compensated,
       r.budgets, r.locks, r.priority, r.fairness_key, r.tree_root_id,
       CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '[' || group_concat(state, ',') || ']'
           FROM (SELECT s.state FROM run_step s WHERE s.run_id = r.run_id ORDER BY s.position)) ELSE r.steps END AS steps,
       CASE WHEN substr(r.steps, 1, 1) = '{' THEN (SELECT '{' || group_concat(json_quote(step_id) || ':' || content, ',') || '}'
           FROM (SELECT s.step_id, s.content FROM run_step s WHERE s.run_id = r.run_id ORDER BY s.position)) ELSE r.content END AS content
FROM run r;

DROP VIEW coord_v1_steps;
CREATE VIEW coord_v1_steps AS
SELECT r.run_id, s.key AS position, s.value ->> 'id' AS step_id, s.value ->> 'agentType' AS agent_type,
       s.value ->> 'status' AS status, s.value ->> 'attempt' AS attempt, s.value ->> 'reason' AS reason, s.value ->> 'detail' AS detail,
       s.value ->> 'incidentId' AS incident_id, s.value ->> 'waitingOn' AS waiting_on,
       CAST(ROUND(unixepoch(s.value ->> 'waitEndsAt', 'subsec') * 1000) AS INTEGER) * 1000 AS wait_ends_at, s.value ->> 'questionId' AS question_id,
       s.value ->> 'percent' AS percent, s.value ->> 'note' AS note, s.value ->> 'completedAs' AS completed_as,
       coalesce(s.value ->> 'inDoubt', 0) AS in_doubt,
       CAST(ROUND(unixepoch(s.value ->> 'startedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS started_at,
       CAST(ROUND(unixepoch(s.value ->> 'endedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS ended_at,
       CAST(ROUND(unixepoch(s.value ->> 'sentAt', 'subsec') * 1000) AS INTEGER) * 1000 AS sent_at,
       s.value ->> 'waitedMs' AS waited_ms, s.value ->> 'workedMs' AS worked_ms
FROM whole_run r, json_each(r.steps) s;

DROP VIEW own_run;
CREATE VIEW own_run AS
SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND instr(r.steps, '"missing":') > 0 THEN (SELECT json_group_array(m.entry) FROM (
           SELECT (s.value ->> 'id') || ': ' || w.value AS entry FROM json_each(r.steps) s, json_each(s.value, '$.missing') w
           ORDER BY s.key, w.key LIMIT 100) m) END AS missing FROM whole_run r
UNION ALL
SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
       CASE WHEN r.ended_at IS NOT NULL AND instr(r.steps, '"missing":') > 0 THEN (SELECT json_group_array(m.entry) FROM (
           SELECT (s.value ->> 'id') || ': ' || w.value AS entry FROM json_each(r.steps) s, json_each(s.value, '$.missing') w
           ORDER BY s.key, w.key LIMIT 100) m) END AS missing FROM run_join j JOIN whole_run r ON r.run_id = j.joined_run_id;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261231090000_SplitRuns', '10.0.15');

DROP TRIGGER run_history_no_update;
CREATE TRIGGER run_history_no_update BEFORE UPDATE ON run_history
WHEN NOT EXISTS (SELECT 1 FROM erasure WHERE id = OLD.run_id AND NOT sealed)
    OR (NEW.run_id, NEW.seq, NEW.at, NEW.type, NEW.step_id, NEW.attempt, NEW.message_id, NEW.causation_id)
    IS NOT (OLD.run_id, OLD.seq, OLD.at, OLD.type, OLD.step_id, OLD.attempt, OLD.message_id, OLD.causation_id)
BEGIN SELECT RAISE(ABORT, 'run_history is append-only: UPDATE is refused'); END;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261231130100_ErasableHistory', '10.0.15');

CREATE INDEX ix_shared_record_run_id ON shared_record (run_id) WHERE run_id IS NOT NULL;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261231131200_RecordsByRun', '10.0.15');

CREATE TABLE run_reservation (run_id TEXT NOT NULL, refusals INTEGER NOT NULL, plan_hash TEXT NOT NULL, at INTEGER NOT NULL, PRIMARY KEY (run_id, refusals));
CREATE INDEX ix_run_reservation_at ON run_reservation (at);
CREATE TRIGGER run_reservation_of_one_plan BEFORE INSERT ON run_reservation
WHEN EXISTS (SELECT 1 FROM run_reservation WHERE run_id = NEW.run_id AND refusals = NEW.refusals AND plan_hash <> NEW.plan_hash)
BEGIN SELECT RAISE(ABORT, 'run_reservation: the id is reserved for another plan'); END;

INSERT INTO "__migrations_runs" ("MigrationId", "ProductVersion")
VALUES ('20261231150100_RunReservations', '10.0.15');
