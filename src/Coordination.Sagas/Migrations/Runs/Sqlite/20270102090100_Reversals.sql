--- What a caller has spent today in runs that were erased since. The caller is a digest of its name.
CREATE TABLE admission_erased_spend (day INTEGER NOT NULL, tenant TEXT NOT NULL, caller TEXT NOT NULL, usd INTEGER NOT NULL, PRIMARY KEY (day, tenant, caller));

--- Runs that a restore has lost after they were cancelled, refused or compensated. Their ids are not accepted again.
CREATE TABLE refused_run (id TEXT NOT NULL PRIMARY KEY, at INTEGER NOT NULL);
CREATE VIEW retired_run AS
SELECT id FROM erasure UNION ALL SELECT r.id FROM refused_run r WHERE NOT EXISTS (SELECT 1 FROM erasure e WHERE e.id = r.id);
