using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Updates the list when runs become stuck or recover. Each check is bounded, and begins with the runs that have just become idle.</summary>
internal sealed class StuckWatch(IProjectionLink link, RunList list)
{
    private const int MaxRuns = 400;
    private static readonly TimeSpan Fresh = TimeSpan.FromMinutes(2);
    private readonly StuckReads facts = new(link);
    private readonly ProjectionReads reads = new(link);
    private DateTimeOffset reached = DateTimeOffset.UnixEpoch;

    public async Task PollAsync(CancellationToken cancellationToken)
    {
        var recent = -Fresh;
        var fresh = await IdleAsync($" AND updated_at > (SELECT {recent:fromNow})", DateTimeOffset.UnixEpoch, $"DESC", cancellationToken);
        // The other runs are checked in rotation, so that many runs with legitimate waits cannot hide a stuck one.
        var others = await IdleAsync(Sql.Empty, reached, $"ASC", cancellationToken);
        reached = others.Count < MaxRuns ? DateTimeOffset.UnixEpoch : others[^1].UpdatedAt;
        var listed = fresh.Concat(others).DistinctBy(run => run.RunId).ToDictionary(run => run.RunId, run => run.Stuck);
        var found = await facts.OfAsync(await reads.SourcesAsync([.. listed.Keys], cancellationToken), cancellationToken);
        var changes = found
            .Select(run => (run.RunId, StuckRun.Of(run).Reason))
            .Where(run => HasChanged(listed[run.RunId], run.Reason))
            .ToDictionary(run => run.RunId, run => run.Reason);
        await list.MarkAsync(changes, cancellationToken);
    }

    // A reason contains durations ("for 40 s"). A change of these alone does not count.
    private static bool HasChanged(string? before, string? after) => Kind(before) != Kind(after);

    private static string? Kind(string? reason) => reason is null ? null : string.Concat(reason.Where(c => !char.IsDigit(c)).Take(40));

    private Task<IReadOnlyList<Listed>> IdleAsync(Sql filter, DateTimeOffset after, Sql direction, CancellationToken cancellationToken)
    {
        var idle = -StuckRun.Quiet;
        return link.QueryAsync(
            $"""
            SELECT run_id, updated_at, stuck FROM coordination.monitor_run
            WHERE ended_at IS NULL AND updated_at < (SELECT {idle:fromNow}){filter} AND updated_at > {after}
            ORDER BY updated_at {direction} LIMIT {MaxRuns}
            """,
            row => new Listed(row.Id("run_id"), row.Time("updated_at"), row.TextOrNull("stuck")),
            cancellationToken
        );
    }

    private sealed record Listed(Guid RunId, DateTimeOffset UpdatedAt, string? Stuck);
}
