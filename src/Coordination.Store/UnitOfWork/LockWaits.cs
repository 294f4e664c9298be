using System.Data.Common;

namespace Coordination.Store;

/// <summary>Keeps a statement that serves many runs from waiting for a locked row of one of them. SQLite has no row locks.</summary>
internal static class LockWaits
{
    /// <summary>Returns a query that limits each wait for a lock in the rest of a PostgreSQL transaction.</summary>
    public static Statement Limit(TimeSpan wait) =>
        new(
            "SELECT set_config('lock_timeout', CAST(@wait AS text), TRUE)",
            ("wait", Math.Max(1, (long)wait.TotalMilliseconds), ColumnKind.Int64)
        );

    /// <summary>Checks whether a wait exceeded that limit. The transaction has then committed nothing.</summary>
    public static bool IsTimeout(Exception? error) => error is DbException { SqlState: "55P03" };

    /// <summary>Returns an SQL condition that locks rows without waiting. It is false if another transaction has locked one of them.</summary>
    /// <param name="sql">The dialect.</param>
    /// <param name="rows">A table with a WHERE clause.</param>
    public static string TryLock(SqlDialect sql, string rows) =>
        HasRowLocks(sql)
            ? $"((SELECT count(*) FROM (SELECT 1 FROM {rows} {sql.ForUpdateSkipLocked}) AS unlocked) = (SELECT count(*) FROM {rows}))"
            : "TRUE";

    /// <summary>Runs a query in a transaction of its own. Returns null if a row stayed locked for longer than <paramref name="wait"/>.</summary>
    public static async Task<IReadOnlyList<T>?> TryCommitAsync<T>(
        IUnitOfWorkFactory units,
        Statement query,
        Func<DbDataReader, T> read,
        TimeSpan wait,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await using var work = units.Create();
            if (HasRowLocks(units.Dialect))
            {
                await work.QueryAsync(Limit(wait), _ => true, cancellationToken);
            }

            var rows = await work.QueryAsync(query, read, cancellationToken);
            await work.CommitAsync(cancellationToken);
            return rows;
        }
        catch (DbException error) when (IsTimeout(error))
        {
            return null;
        }
    }

    private static bool HasRowLocks(SqlDialect sql) => sql.ForUpdate.Length > 0;
}
