using Npgsql;

namespace Coordination.Operations;

/// <summary>What the PostgreSQL server knows about a team's role, and what the current user may do to it.</summary>
internal sealed record RoleState
{
    /// <summary>The comment on a role that this database's team commands created. It survives a restore that loses the team's row.</summary>
    public const string Comment = "'Coordination team of database ' || current_database()";

    public required string Login { get; init; }

    public bool Exists { get; init; }

    public bool CanLogIn { get; init; }

    public bool WasCreatedHere { get; init; }

    /// <summary>Other databases of the server in which the role has privileges. A role belongs to the whole server.</summary>
    public required IReadOnlyList<string> OtherDatabases { get; init; }

    public bool IsShared => OtherDatabases.Count > 0;

    /// <summary>The current user, quoted for SQL.</summary>
    public required string CurrentUser { get; init; }

    public bool OwnsTables { get; init; }

    public bool MayCreateRoles { get; init; }

    /// <summary>From PostgreSQL 16 on, altering or dropping a role also needs ADMIN OPTION on it.</summary>
    public bool MayAlter { get; init; }

    /// <summary>Also true if the role has no session in this database.</summary>
    public bool MayEndSessions { get; init; }

    /// <summary>Returns a query for the names. Objects that the role merely owns do not count: any role can create one.</summary>
    public static string OtherDatabasesOf(string login) =>
        $"""
            SELECT DISTINCT d.datname::text FROM pg_shdepend s
                JOIN pg_database d ON d.oid = CASE WHEN s.classid = 'pg_database'::regclass THEN s.objid ELSE s.dbid END
                WHERE s.refobjid = to_regrole('"{login}"') AND s.deptype IN ('a', 'r') AND d.datname <> current_database()
            """;

    public static string WasCreatedHereOf(string login) =>
        $"shobj_description(to_regrole('\"{login}\"'), 'pg_authid') IS NOT DISTINCT FROM {Comment}";

    public static async Task<RoleState> ReadAsync(NpgsqlDataSource database, string login, CancellationToken cancellationToken)
    {
        await using var command = database.CreateCommand(
            $"""
            SELECT team.oid IS NOT NULL, team.rolcanlogin IS TRUE, {WasCreatedHereOf(login)}, ARRAY({OtherDatabasesOf(login)}),
                quote_ident(me.rolname),
                (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = 'coordination.team'::regclass),
                me.rolsuper OR me.rolcreaterole,
                (me.rolsuper OR me.rolcreaterole AND NOT team.rolsuper
                    AND (current_setting('server_version_num')::int < 160000 OR pg_has_role(team.oid, 'MEMBER WITH ADMIN OPTION'))) IS TRUE,
                (pg_has_role('pg_signal_backend', 'USAGE') OR pg_has_role(team.oid, 'USAGE')
                    OR NOT EXISTS (SELECT FROM pg_stat_activity WHERE usesysid = team.oid AND datname = current_database())) IS TRUE
            FROM pg_roles me LEFT JOIN pg_roles team ON team.rolname = '{login}'
            WHERE me.rolname = current_user
            """
        );
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        await row.ReadAsync(cancellationToken);
        return new RoleState
        {
            Login = login,
            Exists = row.GetBoolean(0),
            CanLogIn = row.GetBoolean(1),
            WasCreatedHere = row.GetBoolean(2),
            OtherDatabases = await row.GetFieldValueAsync<string[]>(3, cancellationToken),
            CurrentUser = row.GetString(4),
            OwnsTables = row.GetBoolean(5),
            MayCreateRoles = row.GetBoolean(6),
            MayAlter = row.GetBoolean(7),
            MayEndSessions = row.GetBoolean(7) || row.GetBoolean(8),
        };
    }
}
