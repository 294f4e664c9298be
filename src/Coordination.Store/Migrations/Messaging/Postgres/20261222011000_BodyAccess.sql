--- A team's role has no privilege on the table of large values. It stores its own values, and reads a value by its
--- hash, which it learns only from the messages of the steps that receive the value. Other roles need the privilege on
--- the table.
CREATE FUNCTION coordination.read_body(of_run uuid, named text) RETURNS SETOF bytea
    LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
    SELECT b.bytes FROM coordination.stored_body b
    WHERE b.run_id = of_run AND b.hash = named
      AND (left(CAST(SESSION_USER AS text), 5) = 'team-' OR has_table_privilege(SESSION_USER, 'coordination.stored_body', 'SELECT'))
    ORDER BY b.piece
$$;

CREATE FUNCTION coordination.store_body(of_run uuid, named text, first_piece integer, pieces bytea[], payload boolean) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF left(CAST(SESSION_USER AS text), 5) <> 'team-' AND NOT has_table_privilege(SESSION_USER, 'coordination.stored_body', 'INSERT') THEN
        RAISE insufficient_privilege USING MESSAGE = 'Only a team, or who may insert into coordination.stored_body, may store a large value.';
    END IF;
    INSERT INTO coordination.stored_body AS b (run_id, hash, piece, bytes, is_payload, stored_at)
        SELECT of_run, named, first_piece + p.place::integer - 1, p.bytes, payload, clock_timestamp()
        FROM unnest(pieces) WITH ORDINALITY AS p (bytes, place)
        ON CONFLICT (run_id, hash, piece) DO UPDATE SET is_payload = b.is_payload OR excluded.is_payload, stored_at = excluded.stored_at;
END $$;
