-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE admission_erased_spend (
    day INTEGER NOT NULL,
    tenant TEXT NOT NULL,
    caller TEXT NOT NULL,
    usd INTEGER NOT NULL,
    PRIMARY KEY (day, tenant, caller)
);

CREATE TABLE admission_limit (
    id TEXT NOT NULL PRIMARY KEY,
    max_runs INTEGER,
    max_usd INTEGER,
    changed_at INTEGER NOT NULL,
    changed_by TEXT NOT NULL,
    at_once INTEGER
);

CREATE TABLE admission_queue (
    run_id TEXT NOT NULL,
    bucket TEXT NOT NULL,
    name TEXT NOT NULL,
    tenant TEXT NOT NULL,
    ticket INTEGER NOT NULL,
    started INTEGER NOT NULL,
    PRIMARY KEY (run_id, bucket)
);
CREATE INDEX ix_admission_queue_holders ON admission_queue (bucket) WHERE started;
CREATE INDEX ix_admission_queue_waiters ON admission_queue (bucket, ticket) WHERE NOT started;

CREATE TABLE admission_refusal (
    limit_id TEXT NOT NULL,
    at INTEGER NOT NULL,
    refusals INTEGER NOT NULL
);
CREATE INDEX ix_admission_refusal_at ON admission_refusal (at);

CREATE TABLE admission_slot (
    run_id TEXT NOT NULL,
    bucket TEXT NOT NULL,
    at INTEGER NOT NULL,
    PRIMARY KEY (run_id, bucket)
);
CREATE INDEX ix_admission_slot_bucket ON admission_slot (bucket);
