using System.Data.Common;

namespace Coordination.Store;

internal sealed class PostgresDialect(bool isEmbedded, string? role = null) : SqlDialect
{
    public override string Table(string name) => $"{ModuleDbContext.SchemaName}.{name}";

    // Not now(): that is the start of the transaction, and a slow one would store messages that are due at once.
    public override string Now => "clock_timestamp()";

    public override string NowPlus(string milliseconds) => $"(clock_timestamp() + {milliseconds} * interval '1 millisecond')";

    public override string Json(string parameter) => $"CAST({parameter} AS jsonb)";

    public override string ForUpdate => "FOR UPDATE";

    public override string ForUpdateSkipLocked => "FOR UPDATE SKIP LOCKED";

    public override string ForShare => "FOR SHARE";

    internal override string Contains(string whole, string part) => $"strpos({whole}, {part}) > 0";

    public override string UnixSeconds => "CAST(floor(extract(epoch FROM clock_timestamp())) AS bigint)";

    public override string Chain(string before, string number, string digest) =>
        $"sha256({before} || int8send(CAST({number} AS bigint)) || {digest})";

    public override string AnyOf(string column, string parameter) => $"{column} = ANY({parameter})";

    // With ANY, the server plans every execution again, because its generic plan assumes ten keys. A limit that it cannot evaluate makes it assume one.
    internal override string Keys(string parameter) => $"(SELECT id FROM unnest({parameter}) AS id LIMIT (SELECT CAST(NULL AS bigint)))";

    internal override string DeleteSome(string table, string condition) =>
        $"DELETE FROM {table} WHERE ctid = ANY(ARRAY(SELECT ctid FROM {table} WHERE {condition} LIMIT @limit FOR UPDATE SKIP LOCKED))";

    internal override string RoughCount(string table, string? index, string? condition) =>
        $"(SELECT greatest(reltuples, 0)::bigint FROM pg_class WHERE oid = '{Table(index ?? table)}'::regclass)";

    internal override string IsReadOnly => "current_setting('transaction_read_only') = 'on'";

    internal override string OtherWriter => "NULLIF(written_by, CAST(SESSION_USER AS text))";

    internal override bool HasRoles => true;

    internal override string? TeamLogin { get; } = role is not null && Team.IsLogin(role) ? role : null;

    // SET LOCAL at the start of a batch would also work, but writes a warning to the server's log each time.
    internal override Statement? Unhurried { get; } = new("SELECT set_config('synchronous_commit', 'off', true)") { IsUnhurried = true };

    internal override Statement? OneAtATime(long number) =>
        new("SELECT pg_advisory_xact_lock(@number)", ("number", number, ColumnKind.Int64));

    public override DateTimeOffset ReadTime(DbDataReader reader, int ordinal) => reader.GetFieldValue<DateTimeOffset>(ordinal);

    public override Guid ReadGuid(DbDataReader reader, int ordinal) => reader.GetGuid(ordinal);

    internal override bool IsMissingTable(DbException error) => error.SqlState == Npgsql.PostgresErrorCodes.UndefinedTable;

    public override bool IsEmbedded => isEmbedded;
}
