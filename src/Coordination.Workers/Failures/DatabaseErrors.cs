using System.Data.Common;
using Microsoft.Data.Sqlite;

namespace Coordination.Workers;

/// <summary>Reads the errors of an application's own database, which EF Core wraps in its own.</summary>
internal static class DatabaseErrors
{
    public static DbException? In(Exception? error) => error is null ? null : error as DbException ?? In(error.InnerException);

    /// <summary>Microsoft.Data.Sqlite calls no error transient, not even SQLITE_BUSY and SQLITE_LOCKED.</summary>
    public static bool IsTransient(DbException error) => error.IsTransient || error is SqliteException { SqliteErrorCode: 5 or 6 };

    /// <summary>PostgreSQL and MySQL report it by SQLSTATE, and SQLite only in its message.</summary>
    public static bool IsMissingTable(Exception error) =>
        In(error) is { } cause
        && (cause.SqlState is "42P01" or "42S02" || cause.Message.Contains("no such table", StringComparison.Ordinal));

    /// <summary>Names the error without its message, which may quote values.</summary>
    public static string Describe(DbException error) =>
        $"The database call failed with {error.GetType().Name}{(error.SqlState is { } state ? $", SQLSTATE {state}" : "")}.";
}
