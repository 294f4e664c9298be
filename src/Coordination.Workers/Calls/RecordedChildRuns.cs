using System.Diagnostics.CodeAnalysis;

namespace Coordination.Workers;

/// <summary>The child runs that a step's history names. The first call of a replay loads them all in one query, except those that a checkpoint skips.</summary>
/// <param name="runs">Reads the runs.</param>
/// <param name="idsOf">Returns the ids that the child run of a name may have.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore never creates a wait handle.")]
internal sealed class RecordedChildRuns(RunClient runs, Func<string, IEnumerable<Guid>> idsOf)
{
    private const int MaxPerQuery = 1_000;

    /// <summary>An unfinished run is read again after this time, because the time of its end decides races with other waits.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromMilliseconds(100);

    private readonly SemaphoreSlim loading = new(1, 1);
    private readonly Dictionary<Guid, (RunInfo? Run, TimeSpan ReadAt)> known = [];

    /// <summary>Returns the run or its latest rejection; null if the host has not handled its submission.</summary>
    public async Task<RunInfo?> FindAsync(Guid id, StepScheduler step, CancellationToken cancellationToken)
    {
        await loading.WaitAsync(cancellationToken);
        try
        {
            // The history has the end of a recorded call, whatever a kept execution has read a moment ago.
            if (!IsKnown(id) || (step.Current.Call?.Recorded is not null && known[id].Run is not { IsTerminal: true }))
            {
                Guid[] ids = [.. Expected(step).SelectMany(idsOf).Where(other => !IsKnown(other)).Prepend(id).Distinct().Take(MaxPerQuery)];
                var found = (await runs.SubmittedAsync(ids, cancellationToken)).ToLookup(run => run.RunId);
                foreach (var one in ids)
                {
                    known[one] = (found[one].MaxBy(run => run.EndedAt), step.Elapsed);
                }
            }

            return known[id].Run;
        }
        finally
        {
            loading.Release();
        }

        bool IsKnown(Guid runId) =>
            known.TryGetValue(runId, out var read) && (read.Run is { IsTerminal: true } || step.Elapsed - read.ReadAt < Fresh);
    }

    /// <summary>Returns the names of the child runs that the calling scope awaits or will request again, and of those that any scope still waits for.</summary>
    private static List<string> Expected(StepScheduler step)
    {
        var scope = step.Current.Scope;
        lock (step.Gate)
        {
            return
            [
                .. scope
                    .Open.Select(call => call.Entry)
                    .Concat(scope.Replay.Matcher.Unmatched)
                    .Concat(step.History.LoadedRequests.Where(state => state is { Completion: null, IsWithdrawn: false }))
                    .Where(state => state.Request.Kind == RequestKind.ChildRun)
                    .Select(state => state.Request.Name)
                    .Distinct(StringComparer.Ordinal),
            ];
        }
    }
}
