-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.__migrations_consensus (
    "MigrationId" character varying(150) NOT NULL,
    "ProductVersion" character varying(32) NOT NULL,
    CONSTRAINT "PK___migrations_consensus" PRIMARY KEY ("MigrationId")
);

CREATE TABLE coordination.__migrations_messaging (
    "MigrationId" character varying(150) NOT NULL,
    "ProductVersion" character varying(32) NOT NULL,
    CONSTRAINT "PK___migrations_messaging" PRIMARY KEY ("MigrationId")
);

CREATE TABLE coordination.__migrations_monitor (
    "MigrationId" character varying(150) NOT NULL,
    "ProductVersion" character varying(32) NOT NULL,
    CONSTRAINT "PK___migrations_monitor" PRIMARY KEY ("MigrationId")
);

CREATE TABLE coordination.__migrations_runs (
    "MigrationId" character varying(150) NOT NULL,
    "ProductVersion" character varying(32) NOT NULL,
    CONSTRAINT "PK___migrations_runs" PRIMARY KEY ("MigrationId")
);

CREATE TABLE coordination.__migrations_workers (
    "MigrationId" character varying(150) NOT NULL,
    "ProductVersion" character varying(32) NOT NULL,
    CONSTRAINT "PK___migrations_workers" PRIMARY KEY ("MigrationId")
);

CREATE TABLE coordination.pending_upgrade (
    feature text NOT NULL,
    CONSTRAINT pending_upgrade_pkey PRIMARY KEY (feature)
);
