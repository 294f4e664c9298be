namespace Coordination.Store;

/// <summary>
/// Batches items: those that arrive while a batch runs form the next one. Under light load each item is processed alone and immediately, and batches
/// grow with the load. A second batch runs concurrently only if it is large, or if the first is slow, because every batch has a fixed cost.
/// </summary>
/// <param name="lanes">The maximum number of concurrent batches, at least 1.</param>
/// <param name="most">The maximum number of items in a batch.</param>
/// <param name="clock">Times a slow batch.</param>
/// <param name="run">Processes a batch and records the outcome on each item. It must not throw.</param>
/// <param name="tell">Notifies the callers, whose continuations may run inline and block. It never runs inside <see cref="Add"/>, so a caller
/// that adds an item does not wait for other callers.</param>
internal sealed class Gatherer<T>(
    int lanes,
    int most,
    TimeProvider clock,
    Func<IReadOnlyList<T>, Task> run,
    Action<IReadOnlyList<T>>? tell = null
) : IHoldable
{
    /// <summary>A batch of this size is efficient enough to run beside another.</summary>
    public const int Large = 32;

    /// <summary>A batch that takes this long may be waiting for a lock, so the next does not wait for it.</summary>
    public static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(50);

    private readonly Lock gate = new();
    private readonly Queue<T> waiting = new();
    private int running;
    private int lent;
    private int holds;

    /// <summary>The latest batch, while it runs.</summary>
    private List<T>? latest;

    private long latestStart;
    private ITimer? watch;
    private bool isWatching;

    /// <summary>Returns at once; the group's work may begin on the caller's thread.</summary>
    public void Add(T item)
    {
        lock (gate)
        {
            waiting.Enqueue(item);
        }

        Dispatch();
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
        lock (gate)
        {
            holds--;
        }

        Dispatch();
    }

    /// <summary>Allows one extra lane until <see cref="TakeBack"/> is called, because a continuation is blocking a lane.</summary>
    public void Lend()
    {
        lock (gate)
        {
            lent++;
        }

        Dispatch();
    }

    public void TakeBack()
    {
        lock (gate)
        {
            lent--;
        }
    }

    /// <summary>Starts a lane for each batch that may run now.</summary>
    private void Dispatch()
    {
        while (Take() is { } group)
        {
            // Detached, because the lane also processes the items of other callers.
            _ = Detached.Invoke(() => RunLaneAsync(group));
        }
    }

    private async Task RunLaneAsync(List<T> group)
    {
        // Force a yield: the batch may complete synchronously, on the thread that called Add.
        await run(group).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (gate)
        {
            latest = ReferenceEquals(latest, group) ? null : latest;
        }

        tell?.Invoke(group);
        lock (gate)
        {
            running--;
        }

        Dispatch();
    }

    private List<T>? Take()
    {
        lock (gate)
        {
            if (holds > 0 || waiting.Count == 0 || running >= lanes + lent)
            {
                return null;
            }

            if (
                latest is not null
                && waiting.Count < Math.Min(Large, most)
                && Slow - clock.GetElapsedTime(latestStart) is { Ticks: > 0 } left
            )
            {
                Watch(left);
                return null;
            }

            var group = new List<T>(Math.Min(most, waiting.Count));
            while (group.Count < most && waiting.TryDequeue(out var item))
            {
                group.Add(item);
            }

            running++;
            latestStart = clock.GetTimestamp();
            return latest = group;
        }
    }

    private void Watch(TimeSpan left)
    {
        if (!isWatching)
        {
            isWatching = true;
            watch ??= Detached.Invoke(() => clock.CreateTimer(_ => Elapsed(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
            // Timers count whole milliseconds, and one of zero would fire before the time is over.
            watch.Change(left + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
        }
    }

    private void Elapsed()
    {
        lock (gate)
        {
            isWatching = false;
        }

        Dispatch();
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
