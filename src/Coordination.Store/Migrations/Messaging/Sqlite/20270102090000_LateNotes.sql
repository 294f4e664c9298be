--- Notes about reversals wait here for the end of the running turn.
ALTER TABLE conversation ADD COLUMN late_notes TEXT;
