DO $EF$
BEGIN
    IF NOT EXISTS(SELECT 1 FROM pg_namespace WHERE nspname = 'coordination') THEN
        CREATE SCHEMA coordination;
    END IF;
END $EF$;
CREATE TABLE IF NOT EXISTS coordination.__migrations_workers (
    "MigrationId" character varying(150) NOT NULL,
    "ProductVersion" character varying(32) NOT NULL,
    CONSTRAINT "PK___migrations_workers" PRIMARY KEY ("MigrationId")
);

DO $EF$
BEGIN
    IF NOT EXISTS(SELECT 1 FROM pg_namespace WHERE nspname = 'coordination') THEN
        CREATE SCHEMA coordination;
    END IF;
END $EF$;

CREATE TABLE coordination.step_claim (
    id uuid NOT NULL,
    run_id uuid NOT NULL,
    step_id character varying(64) NOT NULL,
    attempt integer NOT NULL,
    compensating boolean NOT NULL,
    agent_type character varying(64) NOT NULL,
    tenant text NOT NULL,
    state character varying(8) NOT NULL,
    owner text,
    epoch bigint NOT NULL,
    crashes integer NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    cancel_requested boolean NOT NULL,
    message bytea NOT NULL,
    envelope text NOT NULL,
    created_at timestamp with time zone NOT NULL,
    claimed_at timestamp with time zone NOT NULL,
    CONSTRAINT pk_step_claim PRIMARY KEY (id)
);

CREATE INDEX ix_step_claim_done ON coordination.step_claim (expires_at) WHERE state = 'done';

CREATE INDEX ix_step_claim_open ON coordination.step_claim (agent_type, expires_at) WHERE state = 'open';

CREATE UNIQUE INDEX ix_step_claim_run_id_step_id_attempt_compensating ON coordination.step_claim (run_id, step_id, attempt, compensating);

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261124010912_Initial', '10.0.15');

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

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261126223321_Effects', '10.0.15');

CREATE TABLE coordination.decision_use (
    ballot_id uuid NOT NULL,
    effect_key character varying(64) NOT NULL,
    run_id uuid NOT NULL,
    step_id character varying(64) NOT NULL,
    used_at timestamp with time zone NOT NULL,
    CONSTRAINT pk_decision_use PRIMARY KEY (ballot_id)
);

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261127024703_DecisionUse', '10.0.15');

CREATE INDEX ix_effect_created ON coordination.effect (created_at, effect_key);

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261127092932_EffectsByAge', '10.0.15');

ALTER TABLE coordination.step_claim ADD needs_contract text;

ALTER TABLE coordination.step_claim ADD needs_definition text;

CREATE INDEX ix_step_claim_cancelled ON coordination.step_claim (owner) WHERE state = 'open' AND cancel_requested;

CREATE INDEX ix_step_claim_needs ON coordination.step_claim (agent_type) WHERE state = 'open' AND (needs_contract IS NOT NULL OR needs_definition IS NOT NULL);

CREATE INDEX ix_step_claim_stopped ON coordination.step_claim (claimed_at) WHERE state = 'done' AND cancel_requested AND epoch > 0;

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261219173429_ClaimNeeds', '10.0.15');

ALTER TABLE coordination.step_claim ADD wakes integer NOT NULL DEFAULT 0;

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261221183430_Waking', '10.0.15');

ALTER TABLE coordination.step_claim ADD held boolean NOT NULL DEFAULT FALSE;

CREATE TABLE coordination.fleet_stop (
    id uuid NOT NULL,
    covers text NOT NULL,
    set_by text NOT NULL,
    note text,
    set_at timestamp with time zone NOT NULL,
    ends_at timestamp with time zone,
    ended_at timestamp with time zone,
    ended_by text,
    CONSTRAINT pk_fleet_stop PRIMARY KEY (id)
);

CREATE VIEW coordination.coord_v1_stops AS
SELECT id, trim(both chr(10) from covers) AS covers, set_by, note, set_at, ends_at, ended_at, ended_by FROM coordination.fleet_stop;

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261221185021_Stops', '10.0.15');

ALTER TABLE coordination.step_claim ADD held_places text;

ALTER TABLE coordination.fleet_stop ADD run_id uuid;

CREATE INDEX ix_step_claim_held ON coordination.step_claim (run_id) WHERE held_places IS NOT NULL;

CREATE OR REPLACE VIEW coordination.coord_v1_stops AS
SELECT id, trim(both chr(10) from covers) AS covers, set_by, note, set_at, ends_at, ended_at, ended_by, run_id FROM coordination.fleet_stop;

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261221215303_StopsOfCalls', '10.0.15');

CREATE VIEW coordination.effect_journal_hash AS SELECT run_id, seq, hash FROM coordination.effect_journal;

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261221224905_JournalHashes', '10.0.15');

SELECT set_config('lock_timeout', '5s', TRUE);
CREATE OR REPLACE FUNCTION coordination.record_spend() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    INSERT INTO coordination.spend (run_id, step_id, attempt, epoch, effect_key, at, state, agent_type, tenant)
    SELECT NEW.run_id, NEW.step_id, NEW.attempt, NEW.epoch, NEW.effect_key, clock_timestamp(), 'begun', c.agent_type, c.tenant
    FROM coordination.step_claim c WHERE c.run_id = NEW.run_id AND c.step_id = NEW.step_id AND c.compensating = NEW.compensating
        AND (NEW.kind = 'intent' OR NEW.model IS NOT NULL OR NEW.cost_micro_usd > 0 OR NEW.input_tokens IS NOT NULL)
        AND NOT EXISTS (SELECT 1 FROM coordination.spend WHERE run_id = NEW.run_id AND outcome_seq IS NULL AND step_id = NEW.step_id AND effect_key = NEW.effect_key AND attempt = NEW.attempt AND epoch = NEW.epoch AND NOT settled) LIMIT 1;
    UPDATE coordination.spend SET
        state = CASE WHEN NEW.kind = 'intent' THEN 'begun'
                     WHEN NEW.model IS NULL AND NEW.input_tokens IS NULL AND (NEW.cost_micro_usd = 0 OR NEW.code = 'RATE_LIMITED') THEN 'void' ELSE 'ended' END,
        model = substr(COALESCE(NULLIF(NEW.model, ''), model, NEW.tool), 1, 100),
        outcome_seq = CASE WHEN NEW.kind = 'outcome' THEN NEW.seq END,
        usd = CASE WHEN NEW.kind = 'outcome' THEN CASE WHEN NEW.cost_micro_usd > 10000000000 THEN 10000000000 WHEN NEW.cost_micro_usd < 0 THEN 0 ELSE NEW.cost_micro_usd END END,
        tokens = CASE WHEN NEW.kind = 'outcome' THEN CASE WHEN NEW.input_tokens + COALESCE(NEW.output_tokens, 0) > 10000000000 THEN 10000000000 WHEN NEW.input_tokens + COALESCE(NEW.output_tokens, 0) < 0 THEN 0 ELSE NEW.input_tokens + COALESCE(NEW.output_tokens, 0) END END
    WHERE run_id = NEW.run_id AND outcome_seq IS NULL AND step_id = NEW.step_id AND effect_key = NEW.effect_key AND attempt = NEW.attempt AND epoch = NEW.epoch AND NOT settled;
    RETURN NULL;
END $$;
REVOKE EXECUTE ON FUNCTION coordination.record_spend FROM PUBLIC;
CREATE OR REPLACE TRIGGER effect_journal_spend AFTER INSERT ON coordination.effect_journal FOR EACH ROW WHEN (NEW.kind IN ('intent', 'outcome') AND length(NEW.effect_key) <= 100
    AND ((NEW.tool LIKE 'model@%' AND NEW.class = 'pure') OR NEW.cost_micro_usd IS NOT NULL OR NEW.input_tokens IS NOT NULL))
    EXECUTE FUNCTION coordination.record_spend();

INSERT INTO coordination.spend (run_id, step_id, attempt, epoch, effect_key, at, state, agent_type, model, outcome_seq, usd, tokens)
SELECT j.run_id, j.step_id, j.attempt, j.epoch, j.effect_key, j.at, 'ended',
    (SELECT c.agent_type FROM coordination.step_claim c WHERE c.run_id = j.run_id AND c.step_id = j.step_id AND c.compensating = j.compensating LIMIT 1),
    substr(COALESCE(NULLIF(j.model, ''), j.tool), 1, 100), j.seq,
    CASE WHEN j.cost_micro_usd > 10000000000 THEN 10000000000 WHEN j.cost_micro_usd < 0 THEN 0 ELSE j.cost_micro_usd END,
    CASE WHEN j.input_tokens + COALESCE(j.output_tokens, 0) > 10000000000 THEN 10000000000 WHEN j.input_tokens + COALESCE(j.output_tokens, 0) < 0 THEN 0 ELSE j.input_tokens + COALESCE(j.output_tokens, 0) END
FROM coordination.effect_journal j WHERE j.kind = 'outcome' AND j.model IS NOT NULL AND length(j.effect_key) <= 100
    AND NOT EXISTS (SELECT 1 FROM coordination.spend s WHERE s.run_id = j.run_id AND s.outcome_seq = j.seq);

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261227150100_Spend', '10.0.15');

ALTER TABLE coordination.step_claim ADD COLUMN turn_rank integer NOT NULL DEFAULT 2;
ALTER TABLE coordination.step_claim ADD COLUMN fairness_key text NOT NULL DEFAULT '';
CREATE INDEX ix_step_claim_lane ON coordination.step_claim (agent_type, turn_rank, tenant, fairness_key, expires_at) WHERE state <> 'done' AND (owner IS NULL OR turn_rank = 0);

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261228080200_ClaimLanes', '10.0.15');

DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
    replace(prosrc, $s$UPDATE coordination.spend SET$s$, $s$UPDATE coordination.spend SET accuracy = CASE WHEN NEW.model IS NULL THEN NULL WHEN NEW.detail LIKE '%The cost is a lower bound.%' THEN 'at-least' WHEN NEW.detail LIKE '%The cost is approximate.%' THEN 'about' END,$s$))
    FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.record_spend'::regproc); END $$;

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261231020100_SpendAccuracy', '10.0.15');

CREATE OR REPLACE FUNCTION coordination.effect_journal_is_append_only() RETURNS trigger LANGUAGE plpgsql AS $$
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
END $$;

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261231130200_ErasableJournals', '10.0.15');

CREATE TRIGGER step_claim_stays_erased BEFORE INSERT ON coordination.step_claim FOR EACH ROW EXECUTE FUNCTION coordination.erasure_guard();

INSERT INTO coordination.__migrations_workers ("MigrationId", "ProductVersion")
VALUES ('20261231131100_ErasedClaims', '10.0.15');
