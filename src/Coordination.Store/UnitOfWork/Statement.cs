using System.ComponentModel;

namespace Coordination.Persistence;

/// <summary>
/// One SQL command with its parameters. The text uses <c>@name</c> parameters and is built with a <see cref="SqlDialect"/>, so the same
/// statement runs on PostgreSQL and SQLite. Values may be null, bool, int, long, double, string, Guid, byte[], DateTimeOffset,
/// or an array for <see cref="SqlDialect.AnyOf"/>.
/// </summary>
public sealed record Statement(string Text, params StatementParameter[] Parameters)
{
    /// <summary>
    /// Guards an UPDATE, DELETE or INSERT that must affect at least one row. If it affects none, the whole transaction is rolled back with a
    /// <see cref="GuardFailedException"/> that carries this text.
    /// </summary>
    public string? MustAffect { get; init; }

    /// <summary>
    /// The multi-row form of the statement, used when several units of work in a group commit execute it. <c>{rows}</c> stands for a row source
    /// <c>r</c> with one column per parameter, for example <c>UPDATE t SET a = r."a" FROM {rows} WHERE t.id = r."id"</c>. A plain <c>INSERT ...
    /// VALUES (...)</c> does not need it, because its multi-row form is derived.
    /// </summary>
    public string? ForMany { get; init; }

    /// <summary>
    /// Whether the statement affects its whole transaction (a setting, a table lock, deferred constraints), which excludes its unit of work from
    /// group commits. This is implied for a text that begins with <c>SET</c>.
    /// </summary>
    public bool OwnTransaction { get; init; }

    /// <summary>
    /// Marks the write of the unit of work's main row, which runs before its other statements. Every writer, alone or in a group commit, thus
    /// locks that row first and never holds dependent rows while waiting for it.
    /// </summary>
    internal bool GoesFirst { get; init; }

    /// <summary>The row that this <c>INSERT ... VALUES (...) ON CONFLICT ... DO NOTHING</c> writes. The commit reports whether it was inserted.</summary>
    internal InsertedRow? Inserts { get; init; }

    /// <summary>The statement inserts or upserts a row that no other statement of the unit touches, so consecutive ones can be merged.</summary>
    internal bool IsAppended { get; init; }

    /// <summary>The key under which the statement depends on earlier ones, such as a run's last number. A multi-row statement holds each key once.</summary>
    internal Guid? BuildsOn { get; init; }

    /// <summary>The commit may be lost in a database crash. It shares a transaction only with other such commits.</summary>
    internal bool IsUnhurried { get; init; }

    /// <summary>Whether a busy process makes this query all the time, so that it should always use the same few connections.</summary>
    internal bool IsFrequent { get; init; }

    internal bool NeedsOwnTransaction => OwnTransaction || (!IsUnhurried && Text.StartsWith("SET ", StringComparison.OrdinalIgnoreCase));
}

/// <summary>A value for <c>@Name</c>.</summary>
public readonly record struct StatementParameter(string Name, object? Value, ColumnKind Kind)
{
    public static implicit operator StatementParameter((string Name, object? Value, ColumnKind Kind) p) => new(p.Name, p.Value, p.Kind);
}

/// <summary>The column types that both databases support.</summary>
public enum ColumnKind
{
    Text,
    Json,
    Uuid,
    Int32,
    Int64,
    Real,
    Bool,
    Bytes,

    /// <summary>timestamptz; in SQLite microseconds since 1970 as INTEGER.</summary>
    Time,
}

/// <summary>A guarded statement touched no row: the state it relied on has changed. Nothing was committed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GuardFailedException(string guard, Exception? inner = null)
    : Exception($"The transaction was rolled back: {guard}", inner)
{
    public string Guard { get; } = guard;
}
