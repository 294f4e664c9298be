--- What a chat page needs: the answers that a turn has got, what it takes to drop a turn, and the conversations of one caller.
ALTER TABLE coordination.conversation_turn
    ADD COLUMN IF NOT EXISTS answers text,
    ADD COLUMN IF NOT EXISTS prior_state text,
    ADD COLUMN IF NOT EXISTS dropped boolean NOT NULL DEFAULT FALSE;
--- commit
CREATE INDEX IF NOT EXISTS ix_conversation_caller ON coordination.conversation (substr(key, 1, 16));
