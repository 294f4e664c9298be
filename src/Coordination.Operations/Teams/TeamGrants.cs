using Coordination.Persistence;

namespace Coordination.Monitor;

/// <summary>The statements that grant a team's role its table privileges and row policies, as <see cref="TableRights"/> lists them.</summary>
internal static class TeamGrants
{
    public static IEnumerable<string> Grant(Team team) =>
        TableRights.All.Where(right => team.Types.Any() || !right.ForAgents).SelectMany(right => Grant(right, team, $"\"{team.Login}\""));

    public static IEnumerable<string> Revoke(string login) =>
        [
            $"""
                DO $$ DECLARE one record; BEGIN
                    FOR one IN SELECT tablename, policyname FROM pg_policies WHERE schemaname = 'coordination' AND '{login}' = ANY (roles) LOOP
                        EXECUTE format('DROP POLICY %I ON coordination.%I', one.policyname, one.tablename);
                    END LOOP;
                END $$
                """,
            $"REVOKE ALL ON ALL TABLES IN SCHEMA coordination FROM \"{login}\"",
        ];

    private static readonly string[] Commands = ["SELECT", "INSERT", "UPDATE", "DELETE"];

    private static IEnumerable<string> Grant(TableRight right, Team team, string role)
    {
        yield return $"GRANT {right.Grants} ON coordination.{right.Table} TO {role}";
        if (right.Sees is null)
            yield break;
        var table = $"coordination.{right.Table}";
        // Everybody else has what the table's grants say, as before there were policies.
        yield return $"""
            DO $$ BEGIN
                IF NOT EXISTS (SELECT FROM pg_policies WHERE schemaname = 'coordination' AND tablename = '{right.Table}' AND policyname = 'everybody') THEN
                    CREATE POLICY everybody ON {table} USING (TRUE) WITH CHECK (TRUE);
                    ALTER TABLE {table} ENABLE ROW LEVEL SECURITY;
                END IF;
            END $$
            """;
        var sees = right.Sees(team);
        var (writes, changes) = (right.Writes?.Invoke(team) ?? sees, right.Changes?.Invoke(team) ?? sees);
        foreach (var command in Commands.Where(command => right.Grants.Contains(command, StringComparison.Ordinal)))
        {
            var condition = command switch
            {
                "SELECT" => $"USING ({sees})",
                "INSERT" => $"WITH CHECK ({writes})",
                "UPDATE" => $"USING ({changes}) WITH CHECK ({writes})",
                _ => $"USING ({changes})",
            };
            yield return $"CREATE POLICY \"{team.Login} {command}\" ON {table} AS RESTRICTIVE FOR {command} TO {role} {condition}";
        }
    }
}
