CREATE TABLE coordination.stored_body (
    run_id uuid NOT NULL,
    hash character varying(64) NOT NULL,
    piece integer NOT NULL,
    bytes bytea NOT NULL,
    is_payload boolean NOT NULL,
    stored_at timestamp with time zone NOT NULL,
    CONSTRAINT pk_stored_body PRIMARY KEY (run_id, hash, piece)
);

--- Retention needs only the first chunk of each value.
CREATE INDEX ix_stored_body_stored_at ON coordination.stored_body (stored_at) WHERE piece = 0;

CREATE VIEW coordination.coord_v1_bodies AS SELECT run_id, hash, piece, bytes FROM coordination.stored_body WHERE is_payload;
