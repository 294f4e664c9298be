using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>The domain events of one scope. A checkpoint or the end of the enclosing call saves them, so that a replay can skip their code. Not thread safe.</summary>
internal sealed class ScopeEvents
{
    private readonly List<(int After, StepEvent Event, bool IsSaved)> emitted = [];

    public StepEvent[] All => [.. emitted.Select(one => one.Event)];

    public IEnumerable<(int After, StepEvent Event)> Positioned => emitted.Select(one => (one.After, one.Event));

    /// <param name="after">The previous request of the emitting flow.</param>
    /// <param name="events">The events.</param>
    /// <param name="isSaved">Whether a checkpoint has them already.</param>
    public void Add(int after, IEnumerable<StepEvent> events, bool isSaved = false) =>
        emitted.AddRange(events.Select(one => (after, one, isSaved)));

    /// <summary>Returns the unsaved events that were emitted after the given requests; null if there is none.</summary>
    public StepEvent[]? TakeForCheckpoint(Predicate<int> isOfFlow)
    {
        List<StepEvent> taken = [];
        for (var i = 0; i < emitted.Count; i++)
        {
            if (emitted[i] is (var after, var one, false) && isOfFlow(after))
            {
                taken.Add(one);
                emitted[i] = (after, one, true);
            }
        }

        return taken.Count == 0 ? null : [.. taken];
    }
}
