using System.Data;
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
        var (createdHere, otherDatabases) = (WasCreatedHereOf(login), OtherDatabasesOf(login));
        await using var command = database.CreateCommand(
            $"""
            SELECT team.oid IS NOT NULL AS role_exists, team.rolcanlogin IS TRUE AS can_log_in, {createdHere} AS created_here,
              ARRAY({otherDatabases}) AS other_databases, quote_ident(me.rolname) AS quoted_user,
              (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = 'coordination.team'::regclass) AS owns_tables,
              me.rolsuper OR me.rolcreaterole AS may_create_roles,
              (me.rolsuper OR me.rolcreaterole AND NOT team.rolsuper
                AND (current_setting('server_version_num')::int < 160000 OR pg_has_role(team.oid, 'MEMBER WITH ADMIN OPTION'))) IS TRUE AS may_alter,
              (pg_has_role('pg_signal_backend', 'USAGE') OR pg_has_role(team.oid, 'USAGE')
                OR NOT EXISTS (SELECT FROM pg_stat_activity WHERE usesysid = team.oid AND datname = current_database())) IS TRUE AS may_signal
            FROM pg_roles me LEFT JOIN pg_roles team ON team.rolname = '{login}'
            WHERE me.rolname = current_user
            """
        );
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        await row.ReadAsync(cancellationToken);
        return new RoleState
        {
            Login = login,
            Exists = row.GetBoolean("role_exists"),
            CanLogIn = row.GetBoolean("can_log_in"),
            WasCreatedHere = row.GetBoolean("created_here"),
            OtherDatabases = await row.GetFieldValueAsync<string[]>("other_databases", cancellationToken),
            CurrentUser = row.GetString("quoted_user"),
            OwnsTables = row.GetBoolean("owns_tables"),
            MayCreateRoles = row.GetBoolean("may_create_roles"),
            MayAlter = row.GetBoolean("may_alter"),
            MayEndSessions = row.GetBoolean("may_alter") || row.GetBoolean("may_signal"),
        };
    }
}
