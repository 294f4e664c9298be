using Coordination.Contracts;

namespace Coordination.Sagas.Runs;

/// <summary>
/// Caches, for a second or two, the committed rows of runs that wait for exactly one result, so that a batch need neither read nor parse them.
/// An entry can be stale if another host has changed the run. The write's version check then fails the batch, so a stale entry costs only time.
/// </summary>
internal sealed class RecentRuns(TimeProvider time)
{
    private const int Capacity = 512;
    private const int LongestPlan = 8_192;
    private static readonly TimeSpan Generation = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Suspension = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private Dictionary<Guid, Entry> current = [];
    private Dictionary<Guid, Entry> previous = [];
    private long currentSince = time.GetTimestamp();
    private long? suspendedAt;

    /// <summary>Call this after the row is committed.</summary>
    public void Add(RunSaga row, RunState run)
    {
        if (StepRows.IsSplit(row.Steps) || row.Plan.Length > LongestPlan || AwaitedStep(run) is not { } step)
            return;
        lock (gate)
        {
            Expire();
            if (current.Count < Capacity && (suspendedAt is not { } since || time.GetElapsedTime(since) > Suspension))
                current[run.RunId] = new Entry(row, run, step);
        }
    }

    /// <summary>Removes a run, and returns it if it waits for this result.</summary>
    public Entry? Take(IStepMessage result) =>
        Remove(result.RunId) is { } entry && entry.Step.Id == result.StepId && entry.Step.Attempt == result.Attempt ? entry : null;

    public Entry? Remove(Guid runId)
    {
        lock (gate)
        {
            Expire();
            previous.Remove(runId, out var older);
            return current.Remove(runId, out var entry) ? entry : older;
        }
    }

    /// <summary>Turns the cache off for a while, so that stale entries cannot fail many batches.</summary>
    public void Suspend()
    {
        lock (gate)
        {
            current.Clear();
            previous.Clear();
            suspendedAt = time.GetTimestamp();
        }
    }

    private static StepState? AwaitedStep(RunState run) =>
        run.Steps.Where(step => step.Status is StepStatus.Dispatched or StepStatus.Compensating).Take(2).ToList() is [var only]
            ? only
            : null;

    private void Expire()
    {
        var age = time.GetElapsedTime(currentSince);
        if (age < Generation)
            return;
        (previous, current, currentSince) = (current, previous, time.GetTimestamp());
        current.Clear();
        if (age >= 2 * Generation)
            previous.Clear();
    }

    public sealed record Entry(RunSaga Row, RunState Run, StepState Step)
    {
        /// <summary>Returns the row as a query would, with its plan and steps already parsed.</summary>
        public RunSaga CopyWith(Func<RunSaga, RunSaga> copy)
        {
            var row = copy(Row);
            row.Parsed = (Run.Plan, Run.Steps);
            return row;
        }
    }
}
