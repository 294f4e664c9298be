--- A team for people reads which runs of its tenant have called which, so that it finds the open questions of a run
--- tree.
SELECT set_config('lock_timeout', '5s', TRUE);

CREATE VIEW coordination.own_child_run WITH (security_barrier) AS
SELECT c.run_id, c.parent_run_id, c.root_run_id FROM coordination.run_child c JOIN coordination.run r ON r.run_id = c.run_id
WHERE r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people);
