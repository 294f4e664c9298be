using System.Data.Common;

namespace Coordination.Persistence;

/// <summary>Abstracts the differences between the SQL of PostgreSQL and SQLite.</summary>
public abstract class SqlDialect
{
    /// <summary>Whether a statement failed because a table does not exist.</summary>
    internal abstract bool IsMissingTable(DbException error);

    /// <summary><c>coordination.outbox</c> on PostgreSQL, <c>outbox</c> on SQLite.</summary>
    public abstract string Table(string name);

    /// <summary>
    /// An expression for the database's clock, which advances within a transaction. To compare it with an indexed column, wrap it in <c>(SELECT
    /// ...)</c>; otherwise it is evaluated per row and the index cannot be used.
    /// </summary>
    public abstract string Now { get; }

    /// <summary>The database clock plus <paramref name="milliseconds"/>, an expression or parameter of kind Int64.</summary>
    public abstract string NowPlus(string milliseconds);

    /// <summary>A parameter for a JSON column: cast to <c>jsonb</c> on PostgreSQL, as it is on SQLite.</summary>
    public abstract string Json(string parameter);

    /// <summary>Appended to a SELECT of rows that will be changed: <c>FOR UPDATE</c> or nothing (SQLite has one writer).</summary>
    public abstract string ForUpdate { get; }

    /// <summary>Appended to a SELECT of rows that others must not change before this transaction has ended: <c>FOR SHARE</c> or nothing.</summary>
    public abstract string ForShare { get; }

    /// <summary>The database clock in seconds since 1970, as an expression.</summary>
    public abstract string UnixSeconds { get; }

    /// <summary>
    /// The next hash of a chain, <c>sha256(before | number as 8 bytes, big-endian | digest)</c>, of two expressions of kind Bytes and one of kind Int64.
    /// </summary>
    public abstract string Chain(string before, string number, string digest);

    /// <summary>Like <see cref="ForUpdate"/>, but skips rows that another transaction has locked.</summary>
    public abstract string ForUpdateSkipLocked { get; }

    /// <summary>
    /// A condition: <paramref name="column"/> is one of the values of an array parameter (<c>long[]</c>, <c>Guid[]</c> or <c>string[]</c> with the kind of
    /// its elements). One statement text for any number of values.
    /// </summary>
    public abstract string AnyOf(string column, string parameter);

    /// <summary>A subquery with the array's elements in the column <c>id</c>, for frequent queries by primary key.</summary>
    internal abstract string Keys(string parameter);

    /// <summary>A condition: the text <paramref name="whole"/> contains <paramref name="part"/> as an exact substring.</summary>
    internal abstract string Contains(string whole, string part);

    /// <summary>Deletes at most <c>@limit</c> rows that meet a condition, skipping rows that another transaction has locked.</summary>
    internal abstract string DeleteSome(string table, string condition);

    /// <summary>
    /// An expression that estimates the row count of a table or partial index without scanning it. A database without estimates counts the rows
    /// that meet the index's condition.
    /// </summary>
    internal abstract string RoughCount(string table, string? index, string? condition);

    /// <summary>
    /// A statement that makes the commit asynchronous (it does not wait for the disk), or null if the database has none. Use it for transactions
    /// that are safe to lose in a database crash, such as an outbox claim or the deletion of a delivered row.
    /// </summary>
    internal abstract Statement? Unhurried { get; }

    /// <summary>An expression that is true if the database is read-only.</summary>
    internal abstract string IsReadOnly { get; }

    /// <summary>An expression for the role that wrote an outbox row. It yields null for this process's own role or an unknown one.</summary>
    internal abstract string OtherWriter { get; }

    /// <summary>Whether the database has roles, and records which of them wrote a row.</summary>
    internal virtual bool HasRoles => false;

    /// <summary>The team login with which this process connects; null for any other role.</summary>
    internal virtual string? TeamLogin => null;

    /// <summary>A query that takes an advisory lock on the number until the transaction ends. Null if the database has a single writer.</summary>
    internal abstract Statement? OneAtATime(long number);

    /// <summary>Reads a column of kind <see cref="ColumnKind.Time"/>.</summary>
    public abstract DateTimeOffset ReadTime(DbDataReader reader, int ordinal);

    /// <summary>Reads a column of kind <see cref="ColumnKind.Uuid"/>.</summary>
    public abstract Guid ReadGuid(DbDataReader reader, int ordinal);

    /// <summary>True for SQLite: one process, one writer, in-memory transport.</summary>
    public abstract bool IsEmbedded { get; }

    /// <summary>Whether statements must use SQLite's syntax. The simulation uses it for several processes, which are not <see cref="IsEmbedded"/>.</summary>
    internal virtual bool IsSqlite => false;
}
