--- A conversation that a chat page shows keeps the message of each turn in its history, however the turn ends.
ALTER TABLE conversation ADD COLUMN keeps_messages INTEGER NOT NULL DEFAULT 0;
