using Npgsql;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>A team that the release made with <c>teams add</c>. Its row, grants and policies are in the dump; its broker permissions are here.</summary>
internal sealed record StoredTeam
{
    /// <summary>
    /// Ends every stored team name. Roles and broker users belong to the whole server, so each restored copy replaces this with an id of the same length.
    /// </summary>
    public const string Placeholder = "-00000000000000000000000000000000";

    /// <summary>The database's name in the dump.</summary>
    public const string Database = "stored_database";

    /// <summary>The team that submits runs.</summary>
    public const string Submitter = "shop";

    /// <summary>Without <see cref="Placeholder"/>.</summary>
    public required string Name { get; init; }

    /// <summary>The agents that run under its login.</summary>
    public required Part Agents { get; init; }
    public required string Configure { get; init; }
    public required string Write { get; init; }
    public required string Read { get; init; }

    /// <summary>What <see cref="RightsAsync"/> returned in the release's own database.</summary>
    public required string Rights { get; init; }

    public static string LoginOf(string name) => $"team-{name}{Placeholder}";

    /// <summary>Number and hash of a role's grants and policies. The conditions of policies are left out: each server version prints them differently.</summary>
    public static async Task<string> RightsAsync(string database, string login)
    {
        await using var connection = new NpgsqlConnection(database + ";Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(
            """
            SELECT count(*) || ' ' || md5(string_agg(line, ',' ORDER BY line COLLATE "C")) FROM (
                SELECT name || ' ' || privilege_type AS line, grantee FROM (
                    SELECT relname::text AS name, relacl AS acl FROM pg_class
                    UNION ALL SELECT relname || '.' || attname, attacl FROM pg_attribute JOIN pg_class ON pg_class.oid = attrelid
                    UNION ALL SELECT 'schema ' || nspname, nspacl FROM pg_namespace
                    UNION ALL SELECT 'database', datacl FROM pg_database WHERE datname = current_database()
                ) AS objects, aclexplode(acl)
                UNION ALL
                SELECT concat_ws(' ', 'policy', relname, polcmd, polpermissive, relrowsecurity), unnest(polroles)
                FROM pg_policy JOIN pg_class ON pg_class.oid = polrelid
            ) AS rights WHERE grantee = (SELECT oid FROM pg_roles WHERE rolname = @login)
            """,
            connection
        );
        command.Parameters.AddWithValue("login", login);
        return (string)(await command.ExecuteScalarAsync())!;
    }
}
