-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.decision_use (
    ballot_id uuid NOT NULL,
    effect_key character varying(64) NOT NULL,
    run_id uuid NOT NULL,
    step_id character varying(64) NOT NULL,
    used_at timestamp with time zone NOT NULL,
    CONSTRAINT pk_decision_use PRIMARY KEY (ballot_id)
);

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
) WITH (fillfactor=80);
CREATE INDEX ix_effect_created ON coordination.effect USING btree (created_at, effect_key);
CREATE INDEX ix_effect_doubt ON coordination.effect USING btree (changed_at) WHERE status::text = 'indoubt'::text;
CREATE INDEX ix_effect_run ON coordination.effect USING btree (run_id);

CREATE TABLE coordination.effect_guard (
    tenant text NOT NULL,
    guard character varying(64) NOT NULL,
    effect_key character varying(64) NOT NULL,
    tool text NOT NULL,
    run_id uuid NOT NULL,
    step_id character varying(64) NOT NULL,
    held_until timestamp with time zone NOT NULL,
    allowance character varying(64),
    amount text,
    CONSTRAINT pk_effect_guard PRIMARY KEY (tenant, guard)
);
CREATE INDEX ix_effect_guard_allowance ON coordination.effect_guard USING btree (allowance) WHERE allowance IS NOT NULL;
CREATE INDEX ix_effect_guard_effect ON coordination.effect_guard USING btree (effect_key);
CREATE INDEX ix_effect_guard_until ON coordination.effect_guard USING btree (held_until);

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
CREATE INDEX ix_effect_journal_first ON coordination.effect_journal USING btree (at) WHERE seq = 1;
CREATE TRIGGER effect_journal_append_only BEFORE DELETE OR UPDATE ON coordination.effect_journal FOR EACH ROW EXECUTE FUNCTION coordination.effect_journal_is_append_only();
CREATE TRIGGER effect_journal_no_truncate BEFORE TRUNCATE ON coordination.effect_journal FOR EACH STATEMENT EXECUTE FUNCTION coordination.effect_journal_is_not_emptied();
CREATE TRIGGER effect_journal_spend AFTER INSERT ON coordination.effect_journal FOR EACH ROW WHEN ((new.kind::text = ANY (ARRAY['intent'::character varying, 'outcome'::character varying]::text[])) AND length(new.effect_key) <= 100 AND (new.tool ~~ 'model@%'::text AND new.class = 'pure'::text OR new.cost_micro_usd IS NOT NULL OR new.input_tokens IS NOT NULL)) EXECUTE FUNCTION coordination.record_spend();

CREATE TABLE coordination.retry_budget (
    backend text NOT NULL,
    slot bigint NOT NULL,
    worker text NOT NULL,
    firsts bigint NOT NULL,
    retries bigint NOT NULL,
    CONSTRAINT pk_retry_budget PRIMARY KEY (backend, slot, worker)
);
CREATE TRIGGER retry_budget_of_team BEFORE INSERT ON coordination.retry_budget FOR EACH ROW WHEN (SESSION_USER::text ~~ 'team-%'::text) EXECUTE FUNCTION coordination.stamp_retry_budget();

CREATE OR REPLACE VIEW coordination.coord_v1_effects AS
SELECT tenant, effect_key, run_id, step_id, compensating, tool, class, scope, status, calls, created_at, changed_at FROM coordination.effect;

CREATE OR REPLACE VIEW coordination.coord_v1_journal AS
SELECT run_id, seq, at, kind, step_id, compensating, attempt, epoch, worker, definition, tool, class, effect_key, args_hash, status, code, detail,
       model, input_tokens, output_tokens, cost_micro_usd, duration_ms, trace_id FROM coordination.effect_journal;

CREATE OR REPLACE VIEW coordination.effect_journal_hash AS SELECT run_id, seq, hash FROM coordination.effect_journal
WHERE left(CAST(SESSION_USER AS text), 5) <> 'team-' OR coordination.has_claim(run_id);

CREATE OR REPLACE FUNCTION coordination.effect_journal_is_append_only()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
    IF TG_OP = 'DELETE' AND OLD.at < clock_timestamp() - interval '30 days' THEN
        RETURN OLD;
    END IF;
    IF TG_OP = 'UPDATE' AND EXISTS (SELECT FROM coordination.erasure WHERE id = OLD.run_id AND NOT sealed)
        AND (NEW.run_id, NEW.seq, NEW.kind, NEW.step_id, NEW.compensating, NEW.attempt, NEW.epoch, NEW.worker, NEW.at, NEW.definition,
            NEW.effect_key, NEW.effect_key || NEW.tool, NEW.class, NEW.status, NEW.code, NEW.retry_at, NEW.model, NEW.input_tokens,
            NEW.output_tokens, NEW.cost_micro_usd, NEW.duration_ms, NEW.trace_id)
        IS NOT DISTINCT FROM
            (OLD.run_id, OLD.seq, OLD.kind, OLD.step_id, OLD.compensating, OLD.attempt, OLD.epoch, OLD.worker, OLD.at, OLD.definition,
            OLD.effect_key, OLD.effect_key || OLD.tool, OLD.class, OLD.status, OLD.code, OLD.retry_at, OLD.model, OLD.input_tokens,
            OLD.output_tokens, OLD.cost_micro_usd, OLD.duration_ms, OLD.trace_id) THEN
        RETURN NEW;
    END IF;
    RAISE EXCEPTION 'effect_journal is append-only: % of run %, record % is refused', TG_OP, OLD.run_id, OLD.seq;
END $function$;

CREATE OR REPLACE FUNCTION coordination.effect_journal_is_not_emptied()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
    RAISE EXCEPTION 'effect_journal is append-only: TRUNCATE is refused';
END $function$;

CREATE OR REPLACE FUNCTION coordination.stamp_retry_budget()
 RETURNS trigger
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
    NEW.worker := SESSION_USER || chr(31) || NEW.worker;
    RETURN NEW;
END $function$;
