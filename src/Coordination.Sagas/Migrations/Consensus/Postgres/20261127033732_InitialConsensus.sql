--- No view shows a vote or the tally before the voting is over, so agents' database roles get the views and not the
--- tables.
DO $EF$
BEGIN
    IF NOT EXISTS(SELECT 1 FROM pg_namespace WHERE nspname = 'coordination') THEN
        CREATE SCHEMA coordination;
    END IF;
END $EF$;

CREATE TABLE coordination.ballot (
    ballot_id uuid NOT NULL,
    version integer NOT NULL,
    status text NOT NULL,
    tenant text NOT NULL,
    policy text NOT NULL,
    tier text NOT NULL,
    requester text NOT NULL,
    question text NOT NULL,
    options text NOT NULL,
    voters integer NOT NULL,
    round integer NOT NULL,
    opened_at timestamp with time zone NOT NULL,
    ends_at timestamp with time zone,
    outcome text,
    option text,
    decided_by text,
    decided_at timestamp with time zone,
    people integer,
    opening text NOT NULL,
    progress text NOT NULL,
    record_hash text NOT NULL,
    run_id uuid,
    transaction_id uuid NOT NULL,
    hops integer NOT NULL,
    trace_parent text,
    CONSTRAINT pk_ballot PRIMARY KEY (ballot_id)
);

CREATE TABLE coordination.ballot_decision (
    ballot_id uuid NOT NULL,
    tenant text NOT NULL,
    outcome text NOT NULL,
    option text,
    arguments_hash bytea,
    tier text NOT NULL,
    decided_by text NOT NULL,
    decided_at timestamp with time zone NOT NULL,
    policy text NOT NULL,
    run_id uuid,
    step_id text,
    CONSTRAINT pk_ballot_decision PRIMARY KEY (ballot_id)
);

CREATE TABLE coordination.ballot_record (
    ballot_id uuid NOT NULL,
    seq integer NOT NULL,
    at timestamp with time zone NOT NULL,
    kind text NOT NULL,
    line text NOT NULL,
    hash text NOT NULL,
    CONSTRAINT pk_ballot_record PRIMARY KEY (ballot_id, seq)
);

CREATE TABLE coordination.ballot_rejection (
    message_id uuid NOT NULL,
    ballot_id uuid NOT NULL,
    tenant text NOT NULL,
    at timestamp with time zone NOT NULL,
    reason text NOT NULL,
    problems text NOT NULL,
    CONSTRAINT pk_ballot_rejection PRIMARY KEY (message_id)
);

CREATE TABLE coordination.voter_competence (
    tenant text NOT NULL,
    voter text NOT NULL,
    domain text NOT NULL,
    judged integer NOT NULL,
    correct integer NOT NULL,
    squared_error double precision NOT NULL,
    CONSTRAINT pk_voter_competence PRIMARY KEY (tenant, voter, domain)
);

CREATE INDEX ix_ballot_opened_at ON coordination.ballot (opened_at);

CREATE INDEX ix_ballot_rejection_ballot_id ON coordination.ballot_rejection (ballot_id);

ALTER TABLE coordination.ballot SET (fillfactor = 70);

CREATE FUNCTION coordination.ballot_record_is_append_only() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE EXCEPTION '% is append-only: % of ballot % is refused', TG_TABLE_NAME, TG_OP, OLD.ballot_id;
END $$;

CREATE FUNCTION coordination.ballot_rows_stay() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE EXCEPTION '% is append-only: TRUNCATE is refused', TG_TABLE_NAME;
END $$;

CREATE TRIGGER ballot_record_append_only BEFORE UPDATE OR DELETE ON coordination.ballot_record
    FOR EACH ROW EXECUTE FUNCTION coordination.ballot_record_is_append_only();

CREATE TRIGGER ballot_decision_append_only BEFORE UPDATE OR DELETE ON coordination.ballot_decision
    FOR EACH ROW EXECUTE FUNCTION coordination.ballot_record_is_append_only();

CREATE TRIGGER ballot_record_no_truncate BEFORE TRUNCATE ON coordination.ballot_record
    FOR EACH STATEMENT EXECUTE FUNCTION coordination.ballot_rows_stay();

CREATE TRIGGER ballot_decision_no_truncate BEFORE TRUNCATE ON coordination.ballot_decision
    FOR EACH STATEMENT EXECUTE FUNCTION coordination.ballot_rows_stay();

CREATE VIEW coordination.coord_v1_ballots AS
SELECT ballot_id, tenant, run_id, policy, tier, requester, question, options, voters, round, lower(status) AS status, outcome, option,
       decided_by, people, opened_at, ends_at, decided_at
FROM coordination.ballot;

CREATE VIEW coordination.coord_v1_ballot_record AS
SELECT r.ballot_id, b.tenant, r.seq, r.at, r.kind, r.line, r.hash, b.record_hash
FROM coordination.ballot_record r JOIN coordination.ballot b ON b.ballot_id = r.ballot_id WHERE b.status <> 'Voting';

CREATE VIEW coordination.coord_v1_decisions AS
SELECT ballot_id, tenant, outcome, option, tier, decided_by, decided_at FROM coordination.ballot_decision;

CREATE VIEW coordination.coord_v1_ballot_rejections AS
SELECT ballot_id, tenant, at, reason, problems FROM coordination.ballot_rejection;

CREATE VIEW coordination.coord_v1_voters AS
SELECT tenant, voter, domain, judged, correct, squared_error / judged AS brier FROM coordination.voter_competence;
