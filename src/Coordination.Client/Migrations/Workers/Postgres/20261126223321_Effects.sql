CREATE TABLE coordination.effect (
    tenant text NOT NULL,
    effect_key character varying(64) NOT NULL,
    run_id uuid NOT NULL,
    step_id character varying(64) NOT NULL,
    compensating boolean NOT NULL,
    tool text NOT NULL,
    class text NOT NULL,
    scope text NOT NULL,
    args_hash text NOT NULL,
    status character varying(16) NOT NULL,
    calls integer NOT NULL,
    version integer NOT NULL,
    created_at timestamp with time zone NOT NULL,
    changed_at timestamp with time zone NOT NULL,
    CONSTRAINT pk_effect PRIMARY KEY (tenant, effect_key)
);

CREATE TABLE coordination.effect_guard (
    tenant text NOT NULL,
    guard character varying(64) NOT NULL,
    effect_key character varying(64) NOT NULL,
    tool text NOT NULL,
    run_id uuid NOT NULL,
    step_id character varying(64) NOT NULL,
    held_until timestamp with time zone NOT NULL,
    CONSTRAINT pk_effect_guard PRIMARY KEY (tenant, guard)
);

CREATE TABLE coordination.effect_journal (
    run_id uuid NOT NULL,
    seq bigint NOT NULL,
    kind character varying(16) NOT NULL,
    step_id character varying(64) NOT NULL,
    compensating boolean NOT NULL,
    attempt integer NOT NULL,
    epoch bigint NOT NULL,
    worker text NOT NULL,
    at timestamp with time zone NOT NULL,
    definition text,
    tool text,
    class text,
    effect_key text,
    args_hash text,
    args bytea,
    status text,
    result bytea,
    code text,
    detail text,
    retry_at timestamp with time zone,
    model text,
    input_tokens bigint,
    output_tokens bigint,
    cost_micro_usd bigint,
    duration_ms bigint,
    trace_id text,
    hash bytea NOT NULL,
    CONSTRAINT pk_effect_journal PRIMARY KEY (run_id, seq)
);

CREATE TABLE coordination.retry_budget (
    backend text NOT NULL,
    slot bigint NOT NULL,
    worker text NOT NULL,
    firsts bigint NOT NULL,
    retries bigint NOT NULL,
    CONSTRAINT pk_retry_budget PRIMARY KEY (backend, slot, worker)
);

CREATE INDEX ix_effect_doubt ON coordination.effect (changed_at) WHERE status = 'indoubt';

CREATE INDEX ix_effect_run ON coordination.effect (run_id);

CREATE INDEX ix_effect_guard_until ON coordination.effect_guard (held_until);

--- Retention needs only each run's first record. A full index would slow down every effect.
CREATE INDEX ix_effect_journal_first ON coordination.effect_journal (at) WHERE seq = 1;

CREATE FUNCTION coordination.effect_journal_is_append_only() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF TG_OP = 'DELETE' AND OLD.at < clock_timestamp() - interval '30 days' THEN
        RETURN OLD;
    END IF;
    RAISE EXCEPTION 'effect_journal is append-only: % of run %, record % is refused', TG_OP, OLD.run_id, OLD.seq;
END $$;

CREATE TRIGGER effect_journal_append_only BEFORE UPDATE OR DELETE ON coordination.effect_journal
    FOR EACH ROW EXECUTE FUNCTION coordination.effect_journal_is_append_only();

CREATE FUNCTION coordination.effect_journal_is_not_emptied() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE EXCEPTION 'effect_journal is append-only: TRUNCATE is refused';
END $$;

CREATE TRIGGER effect_journal_no_truncate BEFORE TRUNCATE ON coordination.effect_journal
    FOR EACH STATEMENT EXECUTE FUNCTION coordination.effect_journal_is_not_emptied();

ALTER TABLE coordination.effect SET (fillfactor = 80);

CREATE VIEW coordination.coord_v1_effects AS
SELECT tenant, effect_key, run_id, step_id, compensating, tool, class, scope, status, calls, created_at, changed_at FROM coordination.effect;

CREATE VIEW coordination.coord_v1_journal AS
SELECT run_id, seq, at, kind, step_id, compensating, attempt, epoch, worker, definition, tool, class, effect_key, args_hash, status, code, detail,
       model, input_tokens, output_tokens, cost_micro_usd, duration_ms, trace_id FROM coordination.effect_journal;
