namespace Coordination.Sagas.Migrations;

/// <summary>The view <c>own_run</c> with and without the column <c>missing</c>, as its migration made it. Never edited.</summary>
internal static class DegradedRunsV1
{
    // The search for the member's name spares most runs the parsing.
    public const string PostgresMissing = """
        ,
               CASE WHEN r.ended_at IS NOT NULL AND strpos(r.steps, '"missing":') > 0 THEN (SELECT json_agg(m.entry)::text FROM (
                   SELECT (s.step ->> 'id') || ': ' || w.what AS entry
                   FROM json_array_elements(r.steps::json) WITH ORDINALITY AS s(step, place),
                        json_array_elements_text(s.step -> 'missing') WITH ORDINALITY AS w(what, place)
                   ORDER BY s.place, w.place LIMIT 100) m) END AS missing
        """;

    public const string SqliteMissing = """
        ,
               CASE WHEN r.ended_at IS NOT NULL AND instr(r.steps, '"missing":') > 0 THEN (SELECT json_group_array(m.entry) FROM (
                   SELECT (s.value ->> 'id') || ': ' || w.value AS entry FROM json_each(r.steps) s, json_each(s.value, '$.missing') w
                   ORDER BY s.key, w.key LIMIT 100) m) END AS missing
        """;

    private const string Result = "r.tenant, lower(r.status) AS status, r.reason, r.failed_step, r.compensated, r.outputs, r.deadline_at, r.ended_at";

    private const string IsOwn =
        "((SELECT left(CAST(SESSION_USER AS text), 5) <> 'team-') OR strpos(r.watched_by, chr(10) || SESSION_USER || chr(10)) > 0)";

    private const string PostgresDetail =
        "CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.step ->> 'detail' FROM json_array_elements(r.steps::json) AS s(step) "
        + "WHERE s.step ->> 'id' = r.failed_step LIMIT 1) END AS detail";

    private const string SqliteDetail =
        "CASE WHEN r.failed_step IS NOT NULL THEN (SELECT s.value ->> 'detail' FROM json_each(r.steps) s "
        + "WHERE s.value ->> 'id' = r.failed_step LIMIT 1) END AS detail";

    public static string Postgres(string missing) =>
        $"""
            CREATE OR REPLACE VIEW coordination.own_run WITH (security_barrier) AS
            SELECT r.run_id, {Result}, r.plan_hash, NULL::uuid AS joined_run_id, {PostgresDetail}, r.not_compensated{missing} FROM coordination.run r WHERE {IsOwn}
            UNION ALL
            SELECT j.run_id, {Result}, NULL, r.run_id, {PostgresDetail}, r.not_compensated{missing}
            FROM coordination.run_join j JOIN coordination.run r ON r.run_id = j.joined_run_id WHERE {IsOwn};
            """;

    public static string Sqlite(string missing) =>
        $"""
            DROP VIEW own_run;
            CREATE VIEW own_run AS
            SELECT r.run_id, {Result}, r.plan_hash, NULL AS joined_run_id, {SqliteDetail}, r.not_compensated{missing} FROM run r
            UNION ALL
            SELECT j.run_id, {Result}, NULL, r.run_id, {SqliteDetail}, r.not_compensated{missing} FROM run_join j JOIN run r ON r.run_id = j.joined_run_id;
            """;
}
