using System.Collections.Immutable;
using Coordination.Contracts.V1;

namespace Coordination.Sagas.Runs;

/// <summary>The plan and steps of a split run.</summary>
/// <param name="Stamp">The run's column <c>steps</c>, which gets a new random value whenever a step changes.</param>
/// <param name="Plan">The run's plan.</param>
/// <param name="Steps">The steps that belong to the stamp.</param>
/// <param name="Size">An upper estimate of their characters as JSON.</param>
internal sealed record SplitRun(string Stamp, RunPlan Plan, ImmutableArray<StepState> Steps, long Size);

/// <summary>
/// Caches the split runs that this process has read or changed. An entry is used only for a row with its stamp, so neither a failed commit nor another host's change can
/// make it wrong. The cache is emptied when it is full.
/// </summary>
internal sealed class RecentSteps
{
    private const long Capacity = 32 * 1024 * 1024;
    private readonly Dictionary<Guid, SplitRun> runs = [];
    private readonly Lock gate = new();
    private long size;

    public SplitRun? Find(Guid runId, string stamp)
    {
        lock (gate)
            return runs.TryGetValue(runId, out var run) && run.Stamp == stamp ? run : null;
    }

    public void Keep(Guid runId, SplitRun run)
    {
        lock (gate)
        {
            if (runs.Remove(runId, out var earlier))
                size -= earlier.Size;
            if (size + run.Size > Capacity)
            {
                runs.Clear();
                size = 0;
            }
            runs[runId] = run;
            size += run.Size;
        }
    }

    public void Forget(Guid runId)
    {
        lock (gate)
        {
            if (runs.Remove(runId, out var earlier))
                size -= earlier.Size;
        }
    }
}
