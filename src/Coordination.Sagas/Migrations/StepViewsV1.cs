namespace Coordination.Sagas.Migrations;

/// <summary>The views that read the steps of runs, from <c>run</c> or from <c>whole_run</c>. Never edited.</summary>
internal static class StepViewsV1
{
    public static string Postgres(string runs) =>
        $"""
            SELECT set_config('lock_timeout', '5s', TRUE);

            CREATE OR REPLACE VIEW coordination.coord_v1_steps AS
            SELECT r.run_id, (s.place - 1)::int AS position, s.step ->> 'id' AS step_id, s.step ->> 'agentType' AS agent_type,
                   s.step ->> 'status' AS status, (s.step ->> 'attempt')::int AS attempt, s.step ->> 'reason' AS reason, s.step ->> 'detail' AS detail,
                   s.step ->> 'incidentId' AS incident_id, s.step ->> 'waitingOn' AS waiting_on,
                   (s.step ->> 'waitEndsAt')::timestamptz AS wait_ends_at, s.step ->> 'questionId' AS question_id, (s.step ->> 'percent')::int AS percent,
                   s.step ->> 'note' AS note, (s.step ->> 'completedAs')::int AS completed_as, coalesce((s.step ->> 'inDoubt')::boolean, false) AS in_doubt,
                   (s.step ->> 'startedAt')::timestamptz AS started_at, (s.step ->> 'endedAt')::timestamptz AS ended_at,
                   (s.step ->> 'sentAt')::timestamptz AS sent_at, (s.step ->> 'waitedMs')::bigint AS waited_ms, (s.step ->> 'workedMs')::bigint AS worked_ms
            FROM coordination.{runs} r CROSS JOIN LATERAL (
                SELECT e.step, e.place FROM json_array_elements(r.steps::json) WITH ORDINALITY AS e(step, place)
                WHERE (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR (
                    r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)
                    AND (strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0 OR (e.step ->> 'questionId' IS NOT NULL AND e.step ->> 'waitingOn' IS NOT NULL)))
                OFFSET 0) AS s
            WHERE (SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-')
                OR r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people);

            CREATE OR REPLACE VIEW coordination.own_question WITH (security_barrier) AS
            SELECT r.run_id, c.key AS step_id, (c.value -> 'question')::text AS body
            FROM coordination.{runs} r CROSS JOIN LATERAL json_each(r.content::json) AS c
            WHERE r.tenant = (SELECT t.tenant FROM coordination.team t WHERE 'team-' || t.name = SESSION_USER AND t.for_people)
                AND c.value -> 'question' IS NOT NULL;

            CREATE OR REPLACE VIEW coordination.own_run WITH (security_barrier) AS
            SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL::uuid AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
                   CASE WHEN r.ended_at IS NOT NULL AND strpos(r.steps, '"missing":') > 0 THEN (SELECT json_agg(m.entry)::text FROM (
                       SELECT (s.step ->> 'id') || ': ' || w.what AS entry
                       FROM json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place),
                            json_array_elements_text(s.step -> 'missing') WITH ORDINALITY AS w(what, place)
                       ORDER BY s.place, w.place LIMIT 100) m) END AS missing FROM coordination.{runs} r WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0)
            UNION ALL
            SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
                   CASE WHEN r.ended_at IS NOT NULL AND strpos(r.steps, '"missing":') > 0 THEN (SELECT json_agg(m.entry)::text FROM (
                       SELECT (s.step ->> 'id') || ': ' || w.what AS entry
                       FROM json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place),
                            json_array_elements_text(s.step -> 'missing') WITH ORDINALITY AS w(what, place)
                       ORDER BY s.place, w.place LIMIT 100) m) END AS missing
            FROM coordination.run_join j JOIN coordination.{runs} r ON r.run_id = j.joined_run_id WHERE ((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0);
            """;

    public static string Sqlite(string runs) =>
        $"""
            DROP VIEW coord_v1_steps;
            CREATE VIEW coord_v1_steps AS
            SELECT r.run_id, s.key AS position, s.value ->> 'id' AS step_id, s.value ->> 'agentType' AS agent_type,
                   s.value ->> 'status' AS status, s.value ->> 'attempt' AS attempt, s.value ->> 'reason' AS reason, s.value ->> 'detail' AS detail,
                   s.value ->> 'incidentId' AS incident_id, s.value ->> 'waitingOn' AS waiting_on,
                   CAST(ROUND(unixepoch(s.value ->> 'waitEndsAt', 'subsec') * 1000) AS INTEGER) * 1000 AS wait_ends_at, s.value ->> 'questionId' AS question_id,
                   s.value ->> 'percent' AS percent, s.value ->> 'note' AS note, s.value ->> 'completedAs' AS completed_as,
                   coalesce(s.value ->> 'inDoubt', 0) AS in_doubt,
                   CAST(ROUND(unixepoch(s.value ->> 'startedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS started_at,
                   CAST(ROUND(unixepoch(s.value ->> 'endedAt', 'subsec') * 1000) AS INTEGER) * 1000 AS ended_at,
                   CAST(ROUND(unixepoch(s.value ->> 'sentAt', 'subsec') * 1000) AS INTEGER) * 1000 AS sent_at,
                   s.value ->> 'waitedMs' AS waited_ms, s.value ->> 'workedMs' AS worked_ms
            FROM {runs} r, json_each(r.steps) s;

            DROP VIEW own_run;
            CREATE VIEW own_run AS
            SELECT r.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, r.plan_hash, NULL AS joined_run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
                   CASE WHEN r.ended_at IS NOT NULL AND instr(r.steps, '"missing":') > 0 THEN (SELECT json_group_array(m.entry) FROM (
                       SELECT (s.value ->> 'id') || ': ' || w.value AS entry FROM json_each(r.steps) s, json_each(s.value, '$.missing') w
                       ORDER BY s.key, w.key LIMIT 100) m) END AS missing FROM {runs} r
            UNION ALL
            SELECT j.run_id, r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at, NULL, r.run_id, CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail, r.not_compensated,
                   CASE WHEN r.ended_at IS NOT NULL AND instr(r.steps, '"missing":') > 0 THEN (SELECT json_group_array(m.entry) FROM (
                       SELECT (s.value ->> 'id') || ': ' || w.value AS entry FROM json_each(r.steps) s, json_each(s.value, '$.missing') w
                       ORDER BY s.key, w.key LIMIT 100) m) END AS missing FROM run_join j JOIN {runs} r ON r.run_id = j.joined_run_id;
            """;
}
