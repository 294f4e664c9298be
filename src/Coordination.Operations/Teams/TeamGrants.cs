namespace Coordination.Operations;

/// <summary>The statements that grant a team's role its table privileges and row policies, as <see cref="TableRights"/> lists them.</summary>
internal static class TeamGrants
{
    /// <summary>Every team has this policy. Its comment holds the revision of the team's rights, and goes when any release drops the policy.</summary>
    public static string MarkerOf(string login) => $"{login} SELECT";

    public static IEnumerable<string> Rights(Team team) =>
        TableRights.All.Where(right => right.AppliesTo(team)).SelectMany(right => Grant(right, team, $"\"{team.Login}\""));

    public static string Mark(Team team) =>
        $"COMMENT ON POLICY \"{MarkerOf(team.Login)}\" ON coordination.outbox IS '{TableRights.Revision}'";

    /// <summary>Removes the role's rights in transactions that each lock one table at most. The privileges go first, because the policies restrict them.</summary>
    public static IEnumerable<string[]> Revoke(string login)
    {
        yield return [$"REVOKE ALL ON ALL TABLES IN SCHEMA coordination FROM \"{login}\""];
        foreach (var right in TableRights.All.Where(right => right.Sees is not null))
            yield return [DropPolicies(login, $"tablename = '{right.Table}'")];
        yield return [DropPolicies(login, "TRUE")];
    }

    /// <summary>Removes the rights that the role was given by hand on other relations of the schema, such as partitions.</summary>
    public static IEnumerable<string> RevokeUnlisted(string login)
    {
        var listed = string.Join(", ", TableRights.All.Select(right => $"'{right.Table}'"));
        yield return DropPolicies(login, $"tablename NOT IN ({listed})");
        yield return $"""
            DO $$ BEGIN
                EXECUTE (SELECT format('REVOKE ALL ON %s FROM "{login}"', string_agg(oid::regclass::text, ', ')) FROM pg_class
                    WHERE relnamespace = 'coordination'::regnamespace AND relkind IN ('r', 'p', 'v', 'm', 'f') AND relname NOT IN ({listed}));
            END $$
            """;
    }

    /// <summary>
    /// Replaces the team's rights in transactions that each lock one table at most. A transaction that locked several would deadlock with running work, which
    /// locks them in any order.
    /// </summary>
    public static IEnumerable<string[]> Renew(Team team)
    {
        var role = $"\"{team.Login}\"";
        foreach (var right in TableRights.All)
        {
            yield return
            [
                DropPolicies(team.Login, $"tablename = '{right.Table}'"),
                $"REVOKE ALL ON coordination.{right.Table} FROM {role}",
                .. right.AppliesTo(team) ? Grant(right, team, role) : [],
            ];
        }
        yield return [$"REVOKE ALL ON {string.Join(", ", TableRights.Closed.Select(table => $"coordination.{table}"))} FROM {role}"];
    }

    private static string DropPolicies(string login, string condition) =>
        $"""
            DO $$ DECLARE one record; BEGIN
                FOR one IN SELECT tablename, policyname FROM pg_policies WHERE schemaname = 'coordination' AND '{login}' = ANY (roles) AND {condition} LOOP
                    EXECUTE format('DROP POLICY %I ON coordination.%I', one.policyname, one.tablename);
                END LOOP;
            END $$
            """;

    private static readonly string[] Commands = ["SELECT", "INSERT", "UPDATE", "DELETE"];

    private static IEnumerable<string> Grant(TableRight right, Team team, string role)
    {
        yield return $"GRANT {right.Grants} ON coordination.{right.Table} TO {role}";
        if (right.Sees is null)
            yield break;
        var table = $"coordination.{right.Table}";
        // All other roles keep what the table's grants give them.
        yield return $"""
            DO $$ BEGIN
                IF NOT EXISTS (SELECT FROM pg_policies WHERE schemaname = 'coordination' AND tablename = '{right.Table}' AND policyname = 'everybody') THEN
                    CREATE POLICY everybody ON {table} USING (TRUE) WITH CHECK (TRUE);
                    ALTER TABLE {table} ENABLE ROW LEVEL SECURITY;
                END IF;
            END $$
            """;
        var sees = right.Sees(team);
        var writes = string.Join(" AND ", [right.Writes?.Invoke(team) ?? sees, .. right.Bounds]);
        var changes = right.Changes?.Invoke(team) ?? sees;
        foreach (var command in Commands.Where(command => right.Grants.Contains(command, StringComparison.Ordinal)))
        {
            var condition = command switch
            {
                "SELECT" => $"USING ({sees})",
                "INSERT" when right.Inserts is { } inserts => $"WITH CHECK ({writes} AND {inserts(team)})",
                "INSERT" => $"WITH CHECK ({writes})",
                "UPDATE" => $"USING ({changes}) WITH CHECK ({writes})",
                _ => $"USING ({changes})",
            };
            yield return $"CREATE POLICY \"{team.Login} {command}\" ON {table} AS RESTRICTIVE FOR {command} TO {role} {condition}";
        }
    }
}
