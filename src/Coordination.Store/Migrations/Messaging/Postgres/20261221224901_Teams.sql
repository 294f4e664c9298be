--- The default of written_by is set after the column is added. Otherwise existing rows would be attributed to the role
--- that migrates.
CREATE TABLE coordination.team (
    name text NOT NULL,
    tenant text NOT NULL,
    agents text NOT NULL,
    voters text NOT NULL,
    for_people boolean NOT NULL,
    changed_at timestamp with time zone NOT NULL,
    CONSTRAINT pk_team PRIMARY KEY (name)
);

ALTER TABLE coordination.outbox ADD written_by text;

ALTER TABLE coordination.stored_body ADD written_by text;

ALTER TABLE coordination.outbox ALTER COLUMN written_by SET DEFAULT SESSION_USER;

ALTER TABLE coordination.stored_body ALTER COLUMN written_by SET DEFAULT SESSION_USER;

CREATE VIEW coordination.own_submission_letter WITH (security_barrier) AS
SELECT d.id, d.reason, d.detail, d.group_id FROM coordination.dead_letter d
WHERE d.state = 'open' AND d.message_type LIKE 'run.submit.%'
  AND ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(d.meta, '"coord-sent-by":"' || SESSION_USER || '"') > 0);
