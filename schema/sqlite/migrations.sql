-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE "__migrations_consensus" (
    "MigrationId" TEXT NOT NULL CONSTRAINT "PK___migrations_consensus" PRIMARY KEY,
    "ProductVersion" TEXT NOT NULL
);

CREATE TABLE "__migrations_messaging" (
    "MigrationId" TEXT NOT NULL CONSTRAINT "PK___migrations_messaging" PRIMARY KEY,
    "ProductVersion" TEXT NOT NULL
);

CREATE TABLE "__migrations_monitor" (
    "MigrationId" TEXT NOT NULL CONSTRAINT "PK___migrations_monitor" PRIMARY KEY,
    "ProductVersion" TEXT NOT NULL
);

CREATE TABLE "__migrations_runs" (
    "MigrationId" TEXT NOT NULL CONSTRAINT "PK___migrations_runs" PRIMARY KEY,
    "ProductVersion" TEXT NOT NULL
);

CREATE TABLE "__migrations_workers" (
    "MigrationId" TEXT NOT NULL CONSTRAINT "PK___migrations_workers" PRIMARY KEY,
    "ProductVersion" TEXT NOT NULL
);
