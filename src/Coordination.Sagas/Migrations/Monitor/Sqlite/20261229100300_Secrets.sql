--- Adds random keys that all hosts of an installation share and that no team can read.
CREATE TABLE monitor_secret (name TEXT NOT NULL PRIMARY KEY, value TEXT NOT NULL);
INSERT INTO monitor_secret (name, value) VALUES ('mcp-run-id', hex(randomblob(32)));
