--- Keeps the identity of a message beyond its conversation, and the submission of a turn until a host has accepted it.
ALTER TABLE conversation_turn ADD COLUMN submission TEXT;
ALTER TABLE conversation_turn ADD COLUMN resend_at INTEGER;

CREATE TABLE conversation_tombstone (
    run_id TEXT NOT NULL PRIMARY KEY, first_run_id TEXT NOT NULL, message TEXT NOT NULL, input_hash TEXT NOT NULL, ended_at INTEGER NOT NULL);
CREATE INDEX ix_conversation_tombstone_first_run_id ON conversation_tombstone (first_run_id);
CREATE INDEX ix_conversation_tombstone_message ON conversation_tombstone (message);
CREATE INDEX ix_conversation_tombstone_ended_at ON conversation_tombstone (ended_at);
