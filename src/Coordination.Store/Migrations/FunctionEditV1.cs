namespace Coordination.Persistence.Migrations;

/// <summary>
/// A reversible change to the body of a PostgreSQL function that an earlier migration created. The function keeps its signature, settings and grants, and no table
/// is locked against running work. Migrations use this type, so its SQL never changes.
/// </summary>
internal sealed record FunctionEditV1(string Up, string Down)
{
    /// <summary>Makes a function start with a call of <c>require_right</c>.</summary>
    public static FunctionEditV1 Require(string function, string privilege, params string[] relations)
    {
        var check = $"coordination.require_right('{privilege}', '{string.Join("', '", relations)}');";
        // A PL/pgSQL body becomes an inner block, so that the check also precedes its declarations.
        var before = $"CASE lanname WHEN 'sql' THEN 'SELECT ' ELSE 'BEGIN PERFORM ' END || $s${check}$s$";
        const string After = "CASE lanname WHEN 'sql' THEN '' ELSE '; END' END";
        return new(
            Rewrite(function, $"{before} || prosrc || {After}"),
            Rewrite(function, $"replace(left(prosrc, length(prosrc) - length({After})), {before}, '')")
        );
    }

    public static FunctionEditV1 Replace(string function, string old, string text) =>
        new(Rewrite(function, $"replace(prosrc, $s${old}$s$, $s${text}$s$)"), Rewrite(function, $"replace(prosrc, $s${text}$s$, $s${old}$s$)"));

    private static string Rewrite(string function, string body) =>
        $"""
        DO $$ BEGIN EXECUTE (SELECT replace(pg_get_functiondef(p.oid), prosrc,
            {body})
            FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = 'coordination.{function}'::regproc); END $$;
        """;
}
