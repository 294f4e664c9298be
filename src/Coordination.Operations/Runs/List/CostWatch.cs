using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>
/// Projects runs again whose settled cost has changed, which leaves no entry in their history. Hosts settle in one transaction at a time, so a change that is
/// not visible yet is no older than the newest visible one.
/// </summary>
internal sealed class CostWatch(IProjectionLink link, RunList list)
{
    /// <summary>Covers small corrections of the database's clock.</summary>
    private static readonly TimeSpan Overlap = TimeSpan.FromSeconds(2);

    /// <summary>Updates one batch of runs. Returns true if more may follow.</summary>
    public async Task<bool> FollowAsync(CancellationToken cancellationToken)
    {
        var (newest, stored) = (
            await link.QueryAsync(
                $"""
                SELECT (SELECT max(changed_at) FROM coordination.coord_v1_run_costs) AS newest_at,
                  (SELECT changed_at FROM coordination.monitor_projection WHERE name = 'costs') AS stored_at
                """,
                row => (row.TimeOrNull("newest_at"), row.TimeOrNull("stored_at")),
                cancellationToken
            )
        )[0];
        if (newest is null)
            return false;
        var (since, limit) = (stored ?? DateTimeOffset.UnixEpoch, Sql.Raw($"{RunList.Batch}"));
        var changed = await link.QueryAsync(
            $"""
            SELECT c.run_id, c.changed_at, m.stuck FROM coordination.coord_v1_run_costs c JOIN coordination.monitor_run m ON m.run_id = c.run_id
            WHERE c.changed_at >= {since} AND c.scope = 'total' AND c.calls <> m.total_calls ORDER BY c.changed_at LIMIT {limit}
            """,
            row => (RunId: row.Id("run_id"), At: row.Time("changed_at"), Stuck: row.TextOrNull("stuck")),
            cancellationToken
        );
        await list.MarkAsync(changed.ToDictionary(run => run.RunId, run => run.Stuck), cancellationToken);
        var isFull = changed.Count == RunList.Batch;
        var next = isFull ? changed[^1].At : newest.Value - Overlap;
        if (next != stored)
        {
            Sql move = $"""
                INSERT INTO coordination.monitor_projection (name, position, version, filled, changed_at) VALUES ('costs', 0, 0, TRUE, {next})
                ON CONFLICT (name) DO UPDATE SET changed_at = excluded.changed_at
                """;
            await link.WriteAsync([move.For(link.Dialect)], cancellationToken);
        }
        return isFull;
    }
}
