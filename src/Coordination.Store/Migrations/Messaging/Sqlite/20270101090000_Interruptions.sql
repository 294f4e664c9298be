--- Lets a message interrupt the open turns, gives a conversation a budget, and lets an erasure find a deleted conversation by its key.
ALTER TABLE conversation_turn ADD COLUMN interrupted INTEGER NOT NULL DEFAULT 0;
ALTER TABLE conversation ADD COLUMN budget TEXT;
ALTER TABLE conversation_tombstone ADD COLUMN key_digest TEXT;
CREATE INDEX ix_conversation_tombstone_key_digest ON conversation_tombstone (key_digest);
