CREATE TABLE IF NOT EXISTS "__migrations_messaging" (
    "MigrationId" TEXT NOT NULL CONSTRAINT "PK___migrations_messaging" PRIMARY KEY,
    "ProductVersion" TEXT NOT NULL
);

CREATE TABLE "dead_letter" (
    "id" INTEGER NOT NULL CONSTRAINT "pk_dead_letter" PRIMARY KEY AUTOINCREMENT,
    "direction" TEXT NOT NULL,
    "endpoint" TEXT NOT NULL,
    "reason" TEXT NOT NULL,
    "detail" TEXT NOT NULL,
    "parked_at" INTEGER NOT NULL,
    "attempts" INTEGER NOT NULL,
    "message_id" TEXT NOT NULL,
    "group_id" TEXT NULL,
    "message_type" TEXT NOT NULL,
    "destination" TEXT NOT NULL,
    "content_type" TEXT NOT NULL,
    "body" BLOB NOT NULL,
    "meta" TEXT NULL,
    "mandatory" INTEGER NOT NULL,
    "expires_at" INTEGER NULL
);

CREATE TABLE "inbox" (
    "consumer_id" TEXT NOT NULL,
    "message_id" TEXT NOT NULL,
    "received_at" INTEGER NOT NULL,
    CONSTRAINT "pk_inbox" PRIMARY KEY ("consumer_id", "message_id")
);

CREATE TABLE "outbox" (
    "id" INTEGER NOT NULL CONSTRAINT "pk_outbox" PRIMARY KEY AUTOINCREMENT,
    "message_id" TEXT NOT NULL,
    "due_at" INTEGER NOT NULL,
    "created_at" INTEGER NOT NULL,
    "handed_over_at" INTEGER NULL,
    "group_id" TEXT NULL,
    "ordered" INTEGER NOT NULL,
    "token" TEXT NULL,
    "message_type" TEXT NOT NULL,
    "destination" TEXT NOT NULL,
    "endpoint" TEXT NOT NULL,
    "content_type" TEXT NOT NULL,
    "body" BLOB NOT NULL,
    "meta" TEXT NULL,
    "mandatory" INTEGER NOT NULL,
    "expires_at" INTEGER NULL,
    "attempts" INTEGER NOT NULL,
    "last_error" TEXT NULL
);

CREATE TABLE "redelivery" (
    "consumer_id" TEXT NOT NULL,
    "message_id" TEXT NOT NULL,
    "count" INTEGER NOT NULL,
    "at" INTEGER NOT NULL,
    CONSTRAINT "pk_redelivery" PRIMARY KEY ("consumer_id", "message_id")
);

CREATE UNIQUE INDEX "ix_dead_letter_direction_endpoint_message_id" ON "dead_letter" ("direction", "endpoint", "message_id");

CREATE INDEX "ix_dead_letter_group_id" ON "dead_letter" ("group_id") WHERE group_id IS NOT NULL;

CREATE INDEX "ix_inbox_received_at" ON "inbox" ("received_at");

CREATE INDEX "ix_outbox_due_at_id" ON "outbox" ("due_at", "id");

CREATE INDEX "ix_outbox_group_id_id" ON "outbox" ("group_id", "id") WHERE ordered;

CREATE INDEX "ix_outbox_message_id_endpoint" ON "outbox" ("message_id", "endpoint");

CREATE UNIQUE INDEX "ix_outbox_token" ON "outbox" ("token") WHERE token IS NOT NULL;

CREATE INDEX "ix_redelivery_at" ON "redelivery" ("at");

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261124005609_Initial', '10.0.15');

DROP INDEX "ix_dead_letter_direction_endpoint_message_id";

ALTER TABLE "redelivery" ADD "failures" TEXT NULL;

ALTER TABLE "outbox" ADD "failures" TEXT NULL;

ALTER TABLE "dead_letter" ADD "failures" TEXT NULL;

ALTER TABLE "dead_letter" ADD "replaced_by" INTEGER NULL;

ALTER TABLE "dead_letter" ADD "replaces" INTEGER NULL;

ALTER TABLE "dead_letter" ADD "settled_at" INTEGER NULL;

ALTER TABLE "dead_letter" ADD "settled_because" TEXT NULL;

ALTER TABLE "dead_letter" ADD "settled_by" TEXT NULL;

ALTER TABLE "dead_letter" ADD "state" TEXT NOT NULL DEFAULT 'open';

CREATE UNIQUE INDEX "ix_dead_letter_direction_endpoint_message_id" ON "dead_letter" ("direction", "endpoint", "message_id") WHERE state = 'open';

CREATE INDEX "ix_dead_letter_message_id" ON "dead_letter" ("message_id");

CREATE INDEX "ix_dead_letter_open" ON "dead_letter" ("id") WHERE state = 'open';

CREATE INDEX "ix_dead_letter_settled_at" ON "dead_letter" ("settled_at") WHERE settled_at IS NOT NULL;

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261126223506_DeadLetterVersions', '10.0.15');

ALTER TABLE "dead_letter" ADD "alike" AS (direction || char(31) || endpoint || char(31) || reason || char(31) || message_type || char(31) || coalesce(json_extract(failures, '$[#-1].error'), ''));

ALTER TABLE "dead_letter" ADD "error" AS (json_extract(failures, '$[#-1].error'));

CREATE INDEX "ix_dead_letter_alike" ON "dead_letter" ("alike", "id", "parked_at", "replaces") WHERE state = 'open';

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261127093100_DeadLetterGroups', '10.0.15');

CREATE TABLE "stored_body" (
    "run_id" TEXT NOT NULL,
    "hash" TEXT NOT NULL,
    "piece" INTEGER NOT NULL,
    "bytes" BLOB NOT NULL,
    "is_payload" INTEGER NOT NULL,
    "stored_at" INTEGER NOT NULL,
    CONSTRAINT "pk_stored_body" PRIMARY KEY ("run_id", "hash", "piece")
);

CREATE INDEX "ix_stored_body_stored_at" ON "stored_body" ("stored_at") WHERE piece = 0;

CREATE VIEW coord_v1_bodies AS SELECT run_id, hash, piece, bytes FROM stored_body WHERE is_payload;

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261221212106_StoredBodies', '10.0.15');

CREATE TABLE "team" (
    "name" TEXT NOT NULL CONSTRAINT "pk_team" PRIMARY KEY,
    "tenant" TEXT NOT NULL,
    "agents" TEXT NOT NULL,
    "voters" TEXT NOT NULL,
    "for_people" INTEGER NOT NULL,
    "changed_at" INTEGER NOT NULL
);

ALTER TABLE "outbox" ADD "written_by" TEXT NULL;

ALTER TABLE "stored_body" ADD "written_by" TEXT NULL;

CREATE VIEW own_submission_letter AS
SELECT d.id, d.reason, d.detail, d.group_id FROM dead_letter d WHERE d.state = 'open' AND d.message_type LIKE 'run.submit.%';

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261221224902_Teams', '10.0.15');

CREATE TABLE model_price (model TEXT PRIMARY KEY, price TEXT NOT NULL, changed_at INTEGER NOT NULL, changed_by TEXT NOT NULL);

-- The sums are those of the current period. A raise, a new setting and a new period increment the revision.
CREATE TABLE budget (
    id TEXT PRIMARY KEY, period TEXT, period_start INTEGER, period_end INTEGER, mode TEXT NOT NULL, is_strict INTEGER NOT NULL,
    limit_usd INTEGER, limit_tokens INTEGER, spent_usd INTEGER NOT NULL, spent_tokens INTEGER NOT NULL, reserved_usd INTEGER NOT NULL, reserved_tokens INTEGER NOT NULL,
    unknown_calls INTEGER NOT NULL, revision INTEGER NOT NULL, changed_at INTEGER NOT NULL, changed_by TEXT NOT NULL);
CREATE INDEX ix_budget_period ON budget (id) WHERE period IS NOT NULL;
CREATE INDEX ix_budget_changed_at ON budget (changed_at);

CREATE TABLE budget_wait (
    run_id TEXT NOT NULL, step_id TEXT NOT NULL, budget_id TEXT NOT NULL, revision INTEGER NOT NULL, agent_type TEXT NOT NULL, unpriced_model TEXT,
    since INTEGER NOT NULL, PRIMARY KEY (run_id, step_id, budget_id));
CREATE INDEX ix_budget_wait_budget_id ON budget_wait (budget_id, since);

-- One row for each paid call: charged, then begun with its intent, then ended with its outcome, or void if it cost nothing.
CREATE TABLE spend (
    id INTEGER PRIMARY KEY AUTOINCREMENT, run_id TEXT NOT NULL, step_id TEXT NOT NULL, attempt integer NOT NULL, epoch INTEGER NOT NULL, effect_key TEXT NOT NULL,
    at INTEGER NOT NULL, state TEXT NOT NULL, settled INTEGER NOT NULL DEFAULT FALSE, agent_type TEXT, tenant TEXT, model TEXT,
    budgets TEXT, charged_usd INTEGER, charged_tokens INTEGER, outcome_seq INTEGER, usd INTEGER, tokens INTEGER);
CREATE INDEX ix_spend_run_id ON spend (run_id, outcome_seq);
CREATE INDEX ix_spend_at ON spend (at);
CREATE INDEX ix_spend_unsettled ON spend (id) WHERE NOT settled;

CREATE TABLE spend_day (
    day INTEGER NOT NULL, tenant TEXT NOT NULL, team TEXT NOT NULL, agent_type TEXT NOT NULL, owner TEXT NOT NULL, requester TEXT NOT NULL, model TEXT NOT NULL,
    usd INTEGER NOT NULL, tokens INTEGER NOT NULL, calls INTEGER NOT NULL, unknown_calls INTEGER NOT NULL, estimated_calls INTEGER NOT NULL,
    PRIMARY KEY (day, tenant, team, agent_type, owner, requester, model));

-- The runs and ballots that a step has caused. A chain is a run that no step submitted, with everything that it causes.
CREATE TABLE run_chain (
    run_id TEXT PRIMARY KEY, origin_run_id TEXT NOT NULL, chain_id TEXT NOT NULL, kind TEXT NOT NULL, requester TEXT NOT NULL,
    submitter TEXT, streak integer NOT NULL, at INTEGER NOT NULL);
CREATE INDEX ix_run_chain_origin_run_id ON run_chain (origin_run_id);
CREATE INDEX ix_run_chain_at ON run_chain (at);

-- Settled sums. The scope is own, total (with child runs and votes) or chain (with detached runs too).
CREATE TABLE run_cost (
    run_id TEXT NOT NULL, scope TEXT NOT NULL, usd INTEGER NOT NULL, tokens INTEGER NOT NULL, calls INTEGER NOT NULL, unknown_calls INTEGER NOT NULL,
    estimated_calls INTEGER NOT NULL, changed_at INTEGER NOT NULL, PRIMARY KEY (run_id, scope));
CREATE INDEX ix_run_cost_changed_at ON run_cost (changed_at);

CREATE TABLE spend_alert (
    id TEXT PRIMARY KEY, kind TEXT NOT NULL, budget_id TEXT, revision INTEGER, run_id TEXT, agent_type TEXT, message TEXT NOT NULL,
    raised_at INTEGER NOT NULL, logged INTEGER NOT NULL);
CREATE INDEX ix_spend_alert_raised_at ON spend_alert (raised_at);
CREATE INDEX ix_spend_alert_new ON spend_alert (id) WHERE NOT logged;

CREATE VIEW coord_v1_spend AS
SELECT day, tenant, NULLIF(team, '') AS team, agent_type, NULLIF(owner, '') AS owner, NULLIF(requester, '') AS requester, model,
       usd AS cost_micro_usd, tokens, calls, unknown_calls, estimated_calls
FROM spend_day;

CREATE VIEW coord_v1_run_costs AS
SELECT run_id, scope, usd AS cost_micro_usd, tokens, calls, unknown_calls, estimated_calls, changed_at FROM run_cost;

CREATE VIEW coord_v1_spend_alerts AS
SELECT a.id, a.kind, a.budget_id, a.run_id, a.agent_type, a.message, a.raised_at,
       CASE WHEN a.budget_id IS NULL THEN a.raised_at > CAST((unixepoch('subsec') - 86400) * 1000000 AS INTEGER)
            WHEN b.id IS NULL OR b.revision <> a.revision THEN FALSE
            WHEN a.kind = 'budget-held' THEN EXISTS (SELECT 1 FROM budget_wait w WHERE w.budget_id = b.id)
            WHEN a.kind = 'budget-warning' AND EXISTS (SELECT 1 FROM spend_alert o
                WHERE o.id IN ('budget-held ' || b.id || ' ' || b.revision, 'budget-exceeded ' || b.id || ' ' || b.revision)) THEN FALSE
            WHEN b.period IS NULL THEN a.raised_at > CAST((unixepoch('subsec') - 86400) * 1000000 AS INTEGER)
            ELSE b.period_end > CAST(unixepoch('subsec') * 1000000 AS INTEGER) END AS is_open
FROM spend_alert a LEFT JOIN budget b ON b.id = a.budget_id;

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261227150000_Budgets', '10.0.15');

CREATE TABLE backend (name TEXT PRIMARY KEY, settings TEXT NOT NULL, changed_at INTEGER NOT NULL, changed_by TEXT NOT NULL);

CREATE TABLE backend_state (
    name TEXT NOT NULL, team TEXT NOT NULL, version INTEGER NOT NULL, state TEXT NOT NULL, wanted INTEGER NOT NULL, held INTEGER NOT NULL,
    changed_at INTEGER NOT NULL, PRIMARY KEY (name, team));

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261228000000_Backends', '10.0.15');

ALTER TABLE team ADD COLUMN locks TEXT;

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261228080000_TeamLocks', '10.0.15');

ALTER TABLE team ADD COLUMN publishes TEXT;
ALTER TABLE team ADD COLUMN subscribes TEXT;

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261230230000_TeamEvents', '10.0.15');

ALTER TABLE spend ADD COLUMN accuracy TEXT;

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261231020000_CostAccuracy', '10.0.15');

CREATE TABLE erasure (
    id TEXT NOT NULL PRIMARY KEY, kind TEXT NOT NULL, tenant TEXT NOT NULL, root_id TEXT NOT NULL, erased_at INTEGER NOT NULL,
    operation_id TEXT, sealed INTEGER NOT NULL, journal_fault TEXT, journal_hash_before BLOB, journal_hash_after BLOB, ballot_verdict TEXT);
CREATE INDEX ix_erasure_erased_at ON erasure (erased_at);
CREATE TRIGGER erasure_no_update BEFORE UPDATE ON erasure WHEN OLD.sealed OR NEW.id <> OLD.id
BEGIN SELECT RAISE(ABORT, 'erasure is append-only: UPDATE is refused'); END;
CREATE TRIGGER erasure_no_delete BEFORE DELETE ON erasure
BEGIN SELECT RAISE(ABORT, 'erasure is append-only: DELETE is refused'); END;
CREATE TRIGGER erasure_no_replace BEFORE INSERT ON erasure WHEN EXISTS (SELECT 1 FROM erasure WHERE id = NEW.id)
BEGIN SELECT RAISE(ABORT, 'erasure is append-only: REPLACE is refused'); END;

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261231130000_Erasures', '10.0.15');

CREATE INDEX ix_erasure_root_id ON erasure (root_id);

CREATE TRIGGER stored_body_stays_erased BEFORE INSERT ON stored_body WHEN EXISTS (SELECT 1 FROM erasure WHERE id = NEW.run_id AND sealed)
BEGIN SELECT RAISE(IGNORE); END;
CREATE TRIGGER dead_letter_stays_erased BEFORE INSERT ON dead_letter
WHEN NEW.state = 'open' AND EXISTS (SELECT 1 FROM erasure WHERE id = NEW.group_id)
BEGIN
    INSERT INTO dead_letter (direction, endpoint, reason, parked_at, attempts, message_id, group_id, message_type, destination, content_type,
        mandatory, body, detail, state, settled_at, settled_by, settled_because)
    VALUES (NEW.direction, NEW.endpoint, NEW.reason, NEW.parked_at, NEW.attempts, NEW.message_id, NEW.group_id, NEW.message_type,
        NEW.destination, NEW.content_type, NEW.mandatory, CAST('{}' AS BLOB), 'erased', 'discarded', NEW.parked_at, 'erasure',
        'Its run or ballot was erased.');
    SELECT RAISE(IGNORE);
END;

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261231131000_ErasureGuards', '10.0.15');

CREATE TABLE conversation (
    id TEXT NOT NULL PRIMARY KEY, tenant TEXT NOT NULL, team TEXT NOT NULL, agent_type TEXT NOT NULL, key TEXT NOT NULL,
    last_turn INTEGER NOT NULL DEFAULT 0, settled_turn INTEGER NOT NULL DEFAULT 0,
    history_from INTEGER NOT NULL DEFAULT 0, history_bytes INTEGER NOT NULL DEFAULT 0, state TEXT, state_turn INTEGER NOT NULL DEFAULT 0,
    labels TEXT NOT NULL DEFAULT '[]', created_at INTEGER NOT NULL, active_at INTEGER NOT NULL);
CREATE UNIQUE INDEX ix_conversation_key ON conversation (tenant, team, agent_type, key);
CREATE INDEX ix_conversation_active_at ON conversation (active_at);

CREATE TABLE conversation_turn (
    conversation_id TEXT NOT NULL, number INTEGER NOT NULL, run_id TEXT NOT NULL, message_id TEXT NOT NULL,
    status TEXT NOT NULL DEFAULT 'open', admitted INTEGER NOT NULL DEFAULT 0, sent_at INTEGER NOT NULL, ended_at INTEGER,
    attempt INTEGER, replaces INTEGER NOT NULL DEFAULT 0, added TEXT, state TEXT, input TEXT NOT NULL, reply TEXT,
    PRIMARY KEY (conversation_id, number));
CREATE UNIQUE INDEX ix_conversation_turn_run_id ON conversation_turn (run_id);
CREATE UNIQUE INDEX ix_conversation_turn_message_id ON conversation_turn (message_id, conversation_id);
CREATE INDEX ix_conversation_turn_open ON conversation_turn (conversation_id, number) WHERE status = 'open';

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261231140000_Conversations', '10.0.15');

ALTER TABLE conversation_turn ADD COLUMN submission TEXT;
ALTER TABLE conversation_turn ADD COLUMN resend_at INTEGER;

CREATE TABLE conversation_tombstone (
    run_id TEXT NOT NULL PRIMARY KEY, first_run_id TEXT NOT NULL, message TEXT NOT NULL, input_hash TEXT NOT NULL, ended_at INTEGER NOT NULL);
CREATE INDEX ix_conversation_tombstone_first_run_id ON conversation_tombstone (first_run_id);
CREATE INDEX ix_conversation_tombstone_message ON conversation_tombstone (message);
CREATE INDEX ix_conversation_tombstone_ended_at ON conversation_tombstone (ended_at);

INSERT INTO "__migrations_messaging" ("MigrationId", "ProductVersion")
VALUES ('20261231150000_MessageIdentity', '10.0.15');
