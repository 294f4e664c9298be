--- A team for people reads the accepted answers of its tenant, to learn whether its own answer has counted.
CREATE VIEW coordination.own_answer WITH (security_barrier) AS
SELECT r.run_id, c.key AS step_id, a.key AS name, a.value::text AS body
FROM coordination.whole_run r CROSS JOIN LATERAL json_each(r.content::json) AS c CROSS JOIN LATERAL json_each(c.value -> 'answers') AS a
WHERE r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)
    AND c.value -> 'answers' IS NOT NULL;
