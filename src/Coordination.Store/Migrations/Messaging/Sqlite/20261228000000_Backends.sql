--- The operators' settings of backends, and the workers' state of them.
CREATE TABLE backend (name TEXT PRIMARY KEY, settings TEXT NOT NULL, changed_at INTEGER NOT NULL, changed_by TEXT NOT NULL);

CREATE TABLE backend_state (
    name TEXT NOT NULL, team TEXT NOT NULL, version INTEGER NOT NULL, state TEXT NOT NULL, wanted INTEGER NOT NULL, held INTEGER NOT NULL,
    changed_at INTEGER NOT NULL, PRIMARY KEY (name, team));
