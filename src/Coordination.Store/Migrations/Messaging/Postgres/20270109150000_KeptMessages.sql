--- A conversation that a chat page shows keeps the message of each turn in its history, however the turn ends.
ALTER TABLE coordination.conversation ADD COLUMN IF NOT EXISTS keeps_messages boolean NOT NULL DEFAULT FALSE;
