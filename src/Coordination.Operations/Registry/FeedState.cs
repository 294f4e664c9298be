using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The one row of <c>monitor_usage_feed</c>.</summary>
/// <param name="Version">Rises with every pass.</param>
/// <param name="Position">How far the history is counted.</param>
/// <param name="HistoryFrom">Older history entries are ignored.</param>
/// <param name="BallotsFrom">Every ballot that was opened before has a cursor.</param>
/// <param name="CompleteSince">Uses before this time may be missing, because their runs were deleted before counting began.</param>
/// <param name="CountedUntil">When a pass last left nothing to count.</param>
/// <param name="ChangedAt">When a pass last committed.</param>
internal sealed record FeedState(
    long Version,
    FeedPlace Position,
    DateTimeOffset HistoryFrom,
    DateTimeOffset BallotsFrom,
    DateTimeOffset CompleteSince,
    DateTimeOffset? CountedUntil,
    DateTimeOffset ChangedAt
)
{
    /// <summary>Returns the state, which is null before the first pass, and the database's time.</summary>
    public static async Task<(FeedState? State, DateTimeOffset Now)> ReadAsync(IQueries queries, CancellationToken cancellationToken)
    {
        var sql = queries.Dialect;
        var rows = await queries.QueryAsync(
            new Statement(
                $"""
                SELECT f.version, f.position, f.history_from, f.ballots_from, f.complete_since, f.counted_until, f.changed_at, {sql.Now}
                FROM (SELECT 1 AS id) one LEFT JOIN {sql.Table("monitor_usage_feed")} f ON f.id = one.id
                """
            ),
            row =>
                (
                    row.IsDBNull(0)
                        ? null
                        : new FeedState(
                            row.GetInt64(0),
                            FeedPlace.Parse(row.GetString(1)),
                            sql.ReadTime(row, 2),
                            sql.ReadTime(row, 3),
                            sql.ReadTime(row, 4),
                            sql.Time(row, 5),
                            sql.ReadTime(row, 6)
                        ),
                    sql.ReadTime(row, 7)
                ),
            cancellationToken
        );
        return rows[0];
    }
}
