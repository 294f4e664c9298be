--- What a chat page needs: the answers that a turn has got, what it takes to drop a turn, and the conversations of one caller.
ALTER TABLE conversation_turn ADD COLUMN answers TEXT;
ALTER TABLE conversation_turn ADD COLUMN prior_state TEXT;
ALTER TABLE conversation_turn ADD COLUMN dropped INTEGER NOT NULL DEFAULT 0;
CREATE INDEX ix_conversation_caller ON conversation (substr(key, 1, 16));
