using Coordination.Workers;

namespace Coordination.Operations;

/// <summary>
/// Maintains the run list while its link is open. It finds the runs that changed since its position, projects the current state of each once, and
/// writes the rows, the counts by status and the new position in one transaction. Projecting a run again gives the same row.
/// </summary>
internal sealed class RunList(IProjectionLink link)
{
    /// <summary>The maximum number of runs in one transaction.</summary>
    public const int Batch = 500;

    /// <summary>A database crash may lose the last assigned versions. Skipping this many ensures that none is assigned twice.</summary>
    private const long VersionGap = 10_000;

    private readonly ProjectionReads reads = new(link);
    private readonly ProjectionWrites writes = new(link.Dialect);
    private readonly MarkProjection marking = new(link, new ProjectionReads(link));
    private Dictionary<Guid, long> seen = [];
    private ProjectionState state = new(0, 0, Filled: false, null, null);
    private Guid swept;

    public ProjectionState State => state;

    /// <summary>Loads the position. Returns true if the list must be rebuilt from all runs.</summary>
    public async Task<bool> OpenAsync(CancellationToken cancellationToken)
    {
        var stored = await reads.StateAsync(cancellationToken);
        var (settled, newest) = await reads.EndAsync(cancellationToken);
        // A position ahead of the database means that it was restored into another server, which has other transaction ids.
        if (stored is not null && stored.Position <= newest)
        {
            state = stored with { Version = stored.Version + VersionGap };
            return false;
        }
        state = new ProjectionState(settled, (stored?.Version ?? 0) + VersionGap, Filled: false, null, null);
        await link.WriteAsync([writes.Begin(state.Position, state.Version)], cancellationToken);
        return true;
    }

    /// <summary>Projects the runs that have changed, and returns their number.</summary>
    public async Task<int> FollowAsync(CancellationToken cancellationToken)
    {
        var (changed, next) = await reads.ChangedAsync(state.Position, cancellationToken);
        var fresh = changed.Where(run => !seen.TryGetValue(run.RunId, out var seq) || seq < run.Seq).Select(run => run.RunId).ToArray();
        if (fresh.Length == 0 && next == state.Position)
            return 0;
        var after = state with { Position = next };
        if (fresh.Length == 0)
        {
            // These transactions changed no run, so the position is stored with the next write.
            state = after;
        }
        var chunks = fresh.Chunk(Batch).ToList();
        for (var i = 0; i < chunks.Count; i++)
            await ProjectAsync(chunks[i], NoReasons, i == chunks.Count - 1 ? after : state, cancellationToken);
        seen = changed.ToDictionary(run => run.RunId, run => run.Seq);
        return fresh.Length;
    }

    /// <summary>Backfills one batch of older runs. Returns false if none are left.</summary>
    public async Task<bool> FillAsync(CancellationToken cancellationToken)
    {
        if (state.Filled)
            return false;
        var runs = await reads.BeforeAsync(state.FillAt, state.FillId, Batch, cancellationToken);
        if (runs.Count == 0)
        {
            state = state with { Filled = true };
            await link.WriteAsync([writes.Move(state)], cancellationToken);
            return false;
        }
        var after = state with { FillAt = runs[^1].AcceptedAt, FillId = runs[^1].RunId };
        await ProjectAsync([.. runs.Select(run => run.RunId)], NoReasons, after, cancellationToken);
        return true;
    }

    /// <summary>Projects runs again, each with the reason why it is stuck, or null if it is not.</summary>
    public async Task MarkAsync(IReadOnlyDictionary<Guid, string?> reasons, CancellationToken cancellationToken)
    {
        foreach (var chunk in reasons.Keys.Chunk(Batch))
            await ProjectAsync(chunk, reasons, state, cancellationToken);
    }

    /// <summary>Updates the runs whose ballot has been escalated to people.</summary>
    public async Task HandOverAsync(CancellationToken cancellationToken)
    {
        if (await reads.HandedOverAsync(Batch, cancellationToken) is { Count: > 0 } runs)
            await ProjectAsync([.. runs], NoReasons, state, cancellationToken);
    }

    /// <summary>Removes the runs that retention has deleted. It checks the oldest ended runs, and the next batch of all runs by id.</summary>
    public async Task<int> SweepAsync(CancellationToken cancellationToken)
    {
        var oldest = await RemoveMissingAsync(await reads.OldestEndedAsync(Batch, cancellationToken), cancellationToken);
        var some = await reads.AfterAsync(swept, Batch * 2, cancellationToken);
        swept = some.Count == 0 ? Guid.Empty : some[^1];
        return oldest + await RemoveMissingAsync(some, cancellationToken);
    }

    private async Task<int> RemoveMissingAsync(IReadOnlyList<Guid> listed, CancellationToken cancellationToken)
    {
        if (listed.Count == 0)
            return 0;
        var existing = await reads.ExistingAsync([.. listed], cancellationToken);
        Guid[] gone = [.. listed.Where(run => !existing.Contains(run))];
        if (gone.Length == 0)
            return 0;
        var before = await reads.ListedAsync(gone, cancellationToken);
        var counts = before
            .Values.GroupBy(row => row.Status, StringComparer.Ordinal)
            .ToDictionary(g => g.Key, g => -(long)g.Count(), StringComparer.Ordinal);
        await link.WriteAsync([.. writes.Fence(), writes.Remove(gone), .. writes.Count(counts)], cancellationToken);
        return gone.Length;
    }

    private async Task ProjectAsync(
        Guid[] runs,
        IReadOnlyDictionary<Guid, string?> reasons,
        ProjectionState after,
        CancellationToken cancellationToken
    )
    {
        var listed = await reads.ListedAsync(runs, cancellationToken);
        var sources = await reads.SourcesAsync(runs, cancellationToken);
        var sums = await reads.SumsAsync(runs, cancellationToken);
        var costs = await reads.CostsAsync(runs, cancellationToken);
        var asking = await reads.AskingPeopleAsync(runs, cancellationToken);
        var marks = await marking.OfAsync(sources, cancellationToken);
        var counts = new Dictionary<string, long>(StringComparer.Ordinal);
        void Add(string status, int by) => counts[status] = counts.GetValueOrDefault(status) + by;
        var version = state.Version;
        var statements = writes.Fence().ToList();
        foreach (var run in sources)
        {
            var row = RunProjection
                .Of(
                    run,
                    sums.GetValueOrDefault(run.RunId, RunSums.None),
                    reasons.GetValueOrDefault(run.RunId),
                    ++version,
                    asking.Contains(run.RunId)
                )
                .With(costs.GetValueOrDefault(run.RunId, RunCost.None));
            statements.Add(writes.Put(row with { Marks = RunMarks.Bounded(marks[run.RunId]) }, run));
            Add(row.Status, 1);
            if (listed.TryGetValue(run.RunId, out var old))
                Add(old.Status, -1);
        }
        after = after with { Version = version };
        statements.Add(writes.ClearErased(sources));
        statements.AddRange(writes.Count(counts));
        statements.Add(writes.Move(after));
        await link.WriteAsync(statements, cancellationToken);
        state = after;
    }

    private static readonly Dictionary<Guid, string?> NoReasons = [];
}
