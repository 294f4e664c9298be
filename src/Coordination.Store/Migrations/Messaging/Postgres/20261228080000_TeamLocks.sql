--- The prefixes of the lock and record names that a team may use.
SELECT set_config('lock_timeout', '5s', TRUE);
ALTER TABLE coordination.team ADD COLUMN locks text;
