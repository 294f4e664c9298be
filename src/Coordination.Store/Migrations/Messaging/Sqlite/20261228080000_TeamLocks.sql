--- The prefixes of the lock and record names that a team may use.
ALTER TABLE team ADD COLUMN locks TEXT;
