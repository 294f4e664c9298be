--- The domain events that a team may publish, and those that it subscribes to.
ALTER TABLE team ADD COLUMN publishes TEXT;
ALTER TABLE team ADD COLUMN subscribes TEXT;
