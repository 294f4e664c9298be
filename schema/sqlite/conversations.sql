-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE conversation (
    id TEXT NOT NULL PRIMARY KEY,
    tenant TEXT NOT NULL,
    team TEXT NOT NULL,
    agent_type TEXT NOT NULL,
    key TEXT NOT NULL,
    last_turn INTEGER NOT NULL DEFAULT 0,
    settled_turn INTEGER NOT NULL DEFAULT 0,
    history_from INTEGER NOT NULL DEFAULT 0,
    history_bytes INTEGER NOT NULL DEFAULT 0,
    state TEXT,
    state_turn INTEGER NOT NULL DEFAULT 0,
    labels TEXT NOT NULL DEFAULT '[]',
    created_at INTEGER NOT NULL,
    active_at INTEGER NOT NULL,
    budget TEXT,
    late_notes TEXT,
    keeps_messages INTEGER NOT NULL DEFAULT 0
);
CREATE INDEX ix_conversation_active_at ON conversation (active_at);
CREATE INDEX ix_conversation_caller ON conversation (substr(key, 1, 16));
CREATE UNIQUE INDEX ix_conversation_key ON conversation (tenant, team, agent_type, key);

CREATE TABLE conversation_tombstone (
    run_id TEXT NOT NULL PRIMARY KEY,
    first_run_id TEXT NOT NULL,
    message TEXT NOT NULL,
    input_hash TEXT NOT NULL,
    ended_at INTEGER NOT NULL,
    key_digest TEXT
);
CREATE INDEX ix_conversation_tombstone_ended_at ON conversation_tombstone (ended_at);
CREATE INDEX ix_conversation_tombstone_first_run_id ON conversation_tombstone (first_run_id);
CREATE INDEX ix_conversation_tombstone_key_digest ON conversation_tombstone (key_digest);
CREATE INDEX ix_conversation_tombstone_message ON conversation_tombstone (message);

CREATE TABLE conversation_turn (
    conversation_id TEXT NOT NULL,
    number INTEGER NOT NULL,
    run_id TEXT NOT NULL,
    message_id TEXT NOT NULL,
    status TEXT NOT NULL DEFAULT 'open',
    admitted INTEGER NOT NULL DEFAULT 0,
    sent_at INTEGER NOT NULL,
    ended_at INTEGER,
    attempt INTEGER,
    replaces INTEGER NOT NULL DEFAULT 0,
    added TEXT,
    state TEXT,
    input TEXT NOT NULL,
    reply TEXT,
    submission TEXT,
    resend_at INTEGER,
    interrupted INTEGER NOT NULL DEFAULT 0,
    answers TEXT,
    prior_state TEXT,
    dropped INTEGER NOT NULL DEFAULT 0,
    replaced TEXT,
    PRIMARY KEY (conversation_id, number)
);
CREATE UNIQUE INDEX ix_conversation_turn_message_id ON conversation_turn (message_id, conversation_id);
CREATE INDEX ix_conversation_turn_open ON conversation_turn (conversation_id, number) WHERE status = 'open';
CREATE UNIQUE INDEX ix_conversation_turn_run_id ON conversation_turn (run_id);
