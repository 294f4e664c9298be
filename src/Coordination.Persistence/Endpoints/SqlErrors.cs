using System.Data.Common;
using Microsoft.Data.Sqlite;

namespace Coordination.Persistence;

/// <summary>What a failed statement means for its caller.</summary>
internal enum SqlError
{
    /// <summary>The cause is unknown, or is not the database's.</summary>
    Other,

    /// <summary>The database is unavailable or overloaded, so waiting helps.</summary>
    Unavailable,

    /// <summary>A concurrent transaction touched the same rows, so a retry helps.</summary>
    Conflict,

    /// <summary>The database or its driver cannot store one of the values. Other values would succeed.</summary>
    InvalidValue,

    /// <summary>A table, column or privilege is missing. The statement fails until an operator acts.</summary>
    Setup,
}

/// <summary>Classifies the failures of statements on PostgreSQL and SQLite.</summary>
internal static class SqlErrors
{
    public static SqlError Classify(Exception error) =>
        error switch
        {
            _ when Outage.Is(error) => SqlError.Unavailable,
            // Serialization failure, deadlock, unique violation.
            DbException { SqlState: "40001" or "40P01" or "23505" } => SqlError.Conflict,
            // Data exception, another constraint, a program limit.
            DbException { SqlState: ['2', '2' or '3', ..] or ['5', '4', ..] } => SqlError.InvalidValue,
            DbException { SqlState: ['4', '2', ..] } => SqlError.Setup,
            SqliteException sqlite => Classify(sqlite),
            ArgumentException or InvalidCastException or FormatException or NotSupportedException => SqlError.InvalidValue,
            _ => SqlError.Other,
        };

    private static SqlError Classify(SqliteException error) =>
        (error.SqliteErrorCode, error.SqliteExtendedErrorCode) switch
        {
            // SQLITE_IOERR, SQLITE_FULL
            (10 or 13, _) => SqlError.Unavailable,
            // SQLITE_TOOBIG, SQLITE_MISMATCH; SQLITE_CONSTRAINT_CHECK, _NOTNULL, _TRIGGER
            (18 or 20, _) or (19, 275 or 1299 or 1811) => SqlError.InvalidValue,
            // SQLITE_BUSY, SQLITE_LOCKED, a unique key
            (5 or 6 or 19, _) => SqlError.Conflict,
            // SQLITE_ERROR, which reports a missing table or column
            (1, _) => SqlError.Setup,
            _ => SqlError.Other,
        };
}
