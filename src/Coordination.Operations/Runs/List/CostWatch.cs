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
    private readonly SqlDialect sql = link.Dialect;

    /// <summary>Updates one batch of runs. Returns true if more may follow.</summary>
    public async Task<bool> FollowAsync(CancellationToken cancellationToken)
    {
        var (costs, positions) = (sql.Table("coord_v1_run_costs"), sql.Table("monitor_projection"));
        var (newest, stored) = (
            await link.QueryAsync(
                new Statement($"SELECT (SELECT max(changed_at) FROM {costs}), (SELECT changed_at FROM {positions} WHERE name = 'costs')"),
                row => (sql.Time(row, 0), sql.Time(row, 1)),
                cancellationToken
            )
        )[0];
        if (newest is null)
            return false;
        var changed = await link.QueryAsync(
            new Statement(
                $"""
                SELECT c.run_id, c.changed_at, m.stuck FROM {costs} c JOIN {sql.Table("monitor_run")} m ON m.run_id = c.run_id
                WHERE c.changed_at >= @since AND c.scope = 'total' AND c.calls <> m.total_calls ORDER BY c.changed_at LIMIT {RunList.Batch}
                """,
                ("since", stored ?? DateTimeOffset.UnixEpoch, ColumnKind.Time)
            ),
            row => (RunId: sql.ReadGuid(row, 0), At: sql.ReadTime(row, 1), Stuck: row.Text(2)),
            cancellationToken
        );
        await list.MarkAsync(changed.ToDictionary(run => run.RunId, run => run.Stuck), cancellationToken);
        var isFull = changed.Count == RunList.Batch;
        var next = isFull ? changed[^1].At : newest.Value - Overlap;
        if (next != stored)
        {
            var move = new Statement(
                $"INSERT INTO {positions} (name, position, version, filled, changed_at) VALUES ('costs', 0, 0, TRUE, @since) "
                    + "ON CONFLICT (name) DO UPDATE SET changed_at = excluded.changed_at",
                ("since", next, ColumnKind.Time)
            );
            await link.WriteAsync([move], cancellationToken);
        }
        return isFull;
    }
}
