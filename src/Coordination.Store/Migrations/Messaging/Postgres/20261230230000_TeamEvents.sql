--- The domain events that a team may publish, and those that it subscribes to.
SELECT set_config('lock_timeout', '5s', TRUE);
ALTER TABLE coordination.team ADD COLUMN publishes text;
ALTER TABLE coordination.team ADD COLUMN subscribes text;
