-- Generated from a migrated database by the test The_schema_folder. Do not edit or run it: see CONTRIBUTING.md.

CREATE TABLE coordination.stored_body (
    run_id uuid NOT NULL,
    hash character varying(64) NOT NULL,
    piece integer NOT NULL,
    bytes bytea NOT NULL,
    is_payload boolean NOT NULL,
    stored_at timestamp with time zone NOT NULL,
    written_by text DEFAULT SESSION_USER,
    CONSTRAINT pk_stored_body PRIMARY KEY (run_id, hash, piece)
);
CREATE INDEX ix_stored_body_stored_at ON coordination.stored_body USING btree (stored_at) WHERE piece = 0;
CREATE TRIGGER stored_body_of_team BEFORE INSERT ON coordination.stored_body FOR EACH ROW WHEN (new.written_by ~~ 'team-%'::text) EXECUTE FUNCTION coordination.confine_to_own_runs();
CREATE TRIGGER stored_body_stays_erased BEFORE INSERT ON coordination.stored_body FOR EACH ROW EXECUTE FUNCTION coordination.erasure_guard();

CREATE OR REPLACE VIEW coordination.coord_v1_bodies AS SELECT run_id, hash, piece, bytes FROM coordination.stored_body WHERE is_payload;

CREATE OR REPLACE VIEW coordination.monitor_journal_body AS
SELECT run_id, seq, at, step_id, args, result FROM coordination.effect_journal;

CREATE OR REPLACE FUNCTION coordination.read_body(of_run uuid, named text)
 RETURNS SETOF bytea
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$SELECT coordination.require_right('SELECT', 'stored_body');
    SELECT b.bytes FROM coordination.stored_body b
    WHERE b.run_id = of_run AND b.hash = named
      AND (left(CAST(SESSION_USER AS text), 5) = 'team-' OR has_table_privilege(SESSION_USER, 'coordination.stored_body', 'SELECT'))
    ORDER BY b.piece
$function$;

CREATE OR REPLACE FUNCTION coordination.store_body(of_run uuid, named text, first_piece integer, pieces bytea[], payload boolean)
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$BEGIN PERFORM coordination.require_right('INSERT', 'stored_body');
BEGIN
    IF left(CAST(SESSION_USER AS text), 5) <> 'team-' AND NOT has_table_privilege(SESSION_USER, 'coordination.stored_body', 'INSERT') THEN
        RAISE insufficient_privilege USING MESSAGE = 'Only a team, or who may insert into coordination.stored_body, may store a large value.';
    END IF;
    INSERT INTO coordination.stored_body AS b (run_id, hash, piece, bytes, is_payload, stored_at)
        SELECT of_run, named, first_piece + p.place::integer - 1, p.bytes, payload, clock_timestamp()
        FROM unnest(pieces) WITH ORDINALITY AS p (bytes, place)
        ON CONFLICT (run_id, hash, piece) DO UPDATE SET is_payload = b.is_payload OR excluded.is_payload, stored_at = excluded.stored_at;
END ; END$function$;
