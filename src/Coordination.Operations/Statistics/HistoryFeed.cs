using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The SQL for following <c>run_history</c> in the order of commits.</summary>
internal static class HistoryFeed
{
    /// <summary>The column that a <see cref="FeedPlace"/> refers to.</summary>
    public static string Column(SqlDialect sql) => sql.IsEmbedded ? "rowid" : "tx";

    /// <summary>Returns the current end of the history, and the database's time.</summary>
    public static async Task<(FeedPlace Place, DateTimeOffset At)> EndAsync(IQueries queries, CancellationToken cancellationToken)
    {
        var sql = queries.Dialect;
        var end = new Statement(
            sql.IsEmbedded
                ? $"SELECT n || ':' || n || ':', {sql.Now} FROM (SELECT coalesce(max(rowid), 0) + 1 AS n FROM run_history)"
                : $"SELECT pg_current_snapshot()::text, {sql.Now}"
        );
        return (await queries.QueryAsync(end, row => (FeedPlace.Parse(row.GetString(0)), sql.ReadTime(row, 1)), cancellationToken))[0];
    }

    /// <summary>Selects the entries that were committed between two positions, meet a condition and are no older than <paramref name="since"/>.</summary>
    public static Statement Between(SqlDialect sql, FeedPlace from, FeedPlace to, DateTimeOffset since, string columns, string condition)
    {
        var column = Column(sql);
        return new Statement(
            // Entries from before the beginning can have new numbers after a restore.
            $"""
            SELECT {columns} FROM {sql.Table("run_history")}
            WHERE ({column} >= @end OR {sql.AnyOf(column, "@open")}) AND {column} < @next AND NOT ({sql.AnyOf(column, "@still")})
              AND {condition} AND at >= @since
            """,
            ("end", from.End, ColumnKind.Int64),
            ("open", from.Open, ColumnKind.Int64),
            ("next", to.End, ColumnKind.Int64),
            ("still", to.Open, ColumnKind.Int64),
            ("since", since, ColumnKind.Time)
        );
    }
}
