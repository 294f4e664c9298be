--- The database records who writes a dead letter. An existing letter of a team's agent is attributed to that team,
--- which could have written it.
SELECT set_config('lock_timeout', '5s', TRUE);

-- Readers lock the view before the table. The same order here cannot deadlock with them.
CREATE OR REPLACE VIEW coordination.own_submission_letter WITH (security_barrier) AS
SELECT d.id, d.reason, d.detail, d.group_id FROM coordination.dead_letter d
WHERE d.state = 'open' AND d.message_type LIKE 'run.submit.%' AND d.endpoint NOT LIKE 'agent-%'
  AND ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(d.meta, '"coord-sent-by":"' || SESSION_USER || '"') > 0);

ALTER TABLE coordination.dead_letter ADD written_by text;
ALTER TABLE coordination.dead_letter ALTER COLUMN written_by SET DEFAULT SESSION_USER;

UPDATE coordination.dead_letter d SET written_by = 'team-' || t.name FROM coordination.team t
WHERE d.direction = 'in' AND d.endpoint LIKE 'agent-%' AND substr(d.endpoint, 7) = ANY (string_to_array(t.agents || ',' || t.voters, ','));
