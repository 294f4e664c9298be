--- Adds random keys that all hosts of an installation share and that no team can read.
CREATE TABLE coordination.monitor_secret (name text NOT NULL PRIMARY KEY, value text NOT NULL);
INSERT INTO coordination.monitor_secret (name, value) VALUES ('mcp-run-id', gen_random_uuid()::text || gen_random_uuid()::text);
