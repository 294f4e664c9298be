using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The SQL for following <c>run_history</c> in the order of commits.</summary>
internal static class HistoryFeed
{
    /// <summary>The column that a <see cref="FeedPlace"/> refers to.</summary>
    public static string Column(SqlDialect dialect) => dialect.IsSqlite ? "rowid" : "tx";

    /// <summary>Returns the current end of the history, and the database's time.</summary>
    public static async Task<(FeedPlace Place, DateTimeOffset At)> EndAsync(IQueries queries, CancellationToken cancellationToken)
    {
        var end = queries.Dialect.IsSqlite
            ? (Sql)
                $"SELECT n || ':' || n || ':' AS history_end, {Sql.Now} AS read_at FROM (SELECT coalesce(max(rowid), 0) + 1 AS n FROM run_history)"
            : (Sql)$"SELECT pg_current_snapshot()::text AS history_end, {Sql.Now} AS read_at";
        return (await queries.QueryAsync(end, row => (FeedPlace.Parse(row.Text("history_end")), row.Time("read_at")), cancellationToken))[
            0
        ];
    }

    /// <summary>Selects the entries that were committed between two positions, meet a condition and are no older than <paramref name="since"/>.</summary>
    public static Statement Between(
        SqlDialect dialect,
        FeedPlace from,
        FeedPlace to,
        DateTimeOffset since,
        string columns,
        string condition
    )
    {
        var (position, selected, matches) = (Sql.Raw(Column(dialect)), Sql.Raw(columns), Sql.Raw(condition));
        // After a restore, entries from before the beginning can have new positions.
        Sql query = $"""
            SELECT {selected} FROM coordination.run_history
            WHERE ({position} >= {from.End} OR {position} {from.Open:in}) AND {position} < {to.End} AND NOT ({position} {to.Open:in})
              AND {matches} AND at >= {since}
            """;
        return query.For(dialect);
    }
}
