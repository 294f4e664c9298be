--- Records each worker's release. Hosts up to 0.4 update only last_seen_at, so the version is current only while both times are equal.
ALTER TABLE agent_instance ADD COLUMN library_version TEXT;
ALTER TABLE agent_instance ADD COLUMN library_seen_at INTEGER;
