namespace Coordination.Store;

/// <summary>
/// Batches items without delaying them: a lane that becomes free takes the waiting items as one batch. Under light load each item is processed
/// alone and immediately; batches grow with the load.
/// </summary>
/// <param name="lanes">The maximum number of concurrent batches, at least 1.</param>
/// <param name="most">The maximum number of items in a batch.</param>
/// <param name="run">Processes a batch and records the outcome on each item. It must not throw.</param>
/// <param name="tell">Notifies the callers, whose continuations may run inline and block. It never runs inside <see cref="Add"/>, so a caller
/// that adds an item does not wait for other callers.</param>
internal sealed class Gatherer<T>(int lanes, int most, Func<IReadOnlyList<T>, Task> run, Action<IReadOnlyList<T>>? tell = null) : IHoldable
{
    private readonly Lock gate = new();
    private readonly Queue<T> waiting = new();
    private int running;
    private int lent;
    private int holds;

    /// <summary>Returns at once; the group's work may begin on the caller's thread.</summary>
    public void Add(T item)
    {
        lock (gate)
        {
            waiting.Enqueue(item);
            if (holds > 0 || running >= lanes + lent)
            {
                return;
            }

            running++;
        }

        StartLane();
    }

    /// <summary>Only collects items until <see cref="Release"/> is called. Use it when items are known to arrive in a burst.</summary>
    public void Hold()
    {
        lock (gate)
        {
            holds++;
        }
    }

    public void Release()
    {
        var start = 0;
        lock (gate)
        {
            holds--;
            if (holds == 0 && waiting.Count > 0)
            {
                start = Math.Max(0, Math.Min(lanes + lent - running, 1 + ((waiting.Count - 1) / most)));
                running += start;
            }
        }

        for (; start > 0; start--)
        {
            StartLane();
        }
    }

    /// <summary>Allows one extra lane until <see cref="TakeBack"/> is called, because a continuation is blocking a lane.</summary>
    public void Lend()
    {
        lock (gate)
        {
            lent++;
            if (holds > 0 || waiting.Count == 0 || running >= lanes + lent)
            {
                return;
            }

            running++;
        }

        StartLane();
    }

    public void TakeBack()
    {
        lock (gate)
        {
            lent--;
        }
    }

    // Detached, because the lane also processes the items of other callers.
    private void StartLane() => _ = Detached.Invoke(RunLaneAsync);

    private async Task RunLaneAsync()
    {
        while (Take() is { } group)
        {
            // Force a yield: the batch may complete synchronously, on the thread that called Add.
            await run(group).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            tell?.Invoke(group);
        }
    }

    private List<T>? Take()
    {
        lock (gate)
        {
            if (holds > 0 || waiting.Count == 0 || running > lanes + lent)
            {
                running--;
                return null;
            }

            var group = new List<T>(Math.Min(most, waiting.Count));
            while (group.Count < most && waiting.TryDequeue(out var item))
            {
                group.Add(item);
            }

            return group;
        }
    }
}

/// <summary>A gatherer that can be put on hold, during which it only collects items.</summary>
internal interface IHoldable
{
    void Hold();

    void Release();

    void Lend();

    void TakeBack();
}
