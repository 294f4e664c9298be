using System.Security.Cryptography;
using System.Text;
using Coordination.Persistence;

namespace Coordination.Monitor;

/// <summary>A team's role of the database, as the statements that make, change and remove it. Whoever runs them owns the tables and may make roles.</summary>
internal static class TeamRole
{
    // A statement that waits for a table keeps everybody behind it waiting.
    private const string Patience = "SET LOCAL lock_timeout = '5s'";

    /// <summary>Makes the role, or changes its rights.</summary>
    /// <param name="team">Whose.</param>
    /// <param name="database">Where it may connect to.</param>
    /// <param name="password">Null: it keeps the one it has.</param>
    /// <param name="onlyIfNew">The password is for a role that is made, and not for one that is there.</param>
    public static IReadOnlyList<string> Put(Team team, string database, string? password, bool onlyIfNew = false)
    {
        var role = $"\"{team.Login}\"";
        var first = onlyIfNew && password is not null ? $" PASSWORD '{Secret(password)}'" : "";
        return
        [
            Patience,
            // Also for whoever runs printed statements, and for two who make teams at the same moment.
            "LOCK TABLE coordination.team IN SHARE ROW EXCLUSIVE MODE",
            $"""
                DO $$ DECLARE other record; BEGIN
                    FOR other IN SELECT name FROM coordination.team WHERE name <> '{team.Name}'
                        AND string_to_array(agents || ',' || voters, ',') && string_to_array('{string.Join(',', team.Types)}', ',') LOOP
                        RAISE EXCEPTION 'team % has one of these agent types', other.name;
                    END LOOP;
                END $$
                """,
            $"""
                INSERT INTO coordination.team (name, tenant, agents, voters, for_people, changed_at)
                VALUES ('{team.Name}', '{team.Tenant}', '{string.Join(',', team.Agents)}', '{string.Join(
                    ',',
                    team.Voters
                )}', {team.ForPeople}, clock_timestamp())
                ON CONFLICT (name) DO UPDATE SET tenant = excluded.tenant, agents = excluded.agents, voters = excluded.voters,
                    for_people = excluded.for_people, changed_at = excluded.changed_at
                """,
            $"DO $$ BEGIN IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '{team.Login}') THEN CREATE ROLE {role} LOGIN{first}; END IF; END $$",
            .. password is null || onlyIfNew ? (string[])[] : [Password(team.Login, password)],
            .. Revoke(team.Login, database),
            $"GRANT CONNECT ON DATABASE {Quoted(database)} TO {role}",
            $"GRANT USAGE ON SCHEMA coordination TO {role}",
            .. TeamGrants.Grant(team),
        ];
    }

    public static IReadOnlyList<string> Remove(Team team, string database) =>
        [
            Patience,
            $"DELETE FROM coordination.team WHERE name = '{team.Name}'",
            .. Revoke(team.Login, database),
            $"DROP ROLE \"{team.Login}\"",
        ];

    /// <summary>Another password. Neither it nor anything it could be guessed from stands in the statement, which the server may log.</summary>
    public static string Password(string login, string password) => $"ALTER ROLE \"{login}\" PASSWORD '{Secret(password)}'";

    private static IEnumerable<string> Revoke(string login, string database) =>
        [
            .. TeamGrants.Revoke(login),
            $"REVOKE ALL ON SCHEMA coordination FROM \"{login}\"",
            $"REVOKE ALL ON DATABASE {Quoted(database)} FROM \"{login}\"",
        ];

    private static string Quoted(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>What PostgreSQL keeps of a password (RFC 5802, RFC 7677).</summary>
    private static string Secret(string password)
    {
        const int Rounds = 4_096;
        var salt = RandomNumberGenerator.GetBytes(16);
        var salted = Rfc2898DeriveBytes.Pbkdf2(password, salt, Rounds, HashAlgorithmName.SHA256, 32);
        var client = SHA256.HashData(HMACSHA256.HashData(salted, Encoding.UTF8.GetBytes("Client Key")));
        var server = HMACSHA256.HashData(salted, Encoding.UTF8.GetBytes("Server Key"));
        return $"SCRAM-SHA-256${Rounds}:{Convert.ToBase64String(salt)}${Convert.ToBase64String(client)}:{Convert.ToBase64String(server)}";
    }
}
