namespace Coordination.Store;

/// <summary>
/// Starts many short tasks in sequence on one thread while the gatherers are on hold, so that their database requests are batched. If a task
/// blocks its thread for longer than <see cref="MaxWait"/>, the gatherers are released and another thread starts the remaining tasks.
/// </summary>
internal sealed class Burst
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(10);
    private readonly IReadOnlyList<IHoldable> gatherers;
    private readonly TimeProvider clock;
    private readonly Lock gate = new();
    private readonly List<Running> bursts = [];
    private readonly ITimer watch;
    private bool watching;

    public Burst(IReadOnlyList<IHoldable> gatherers, TimeProvider clock)
    {
        this.gatherers = gatherers;
        this.clock = clock;
        watch = Detached.Invoke(() => clock.CreateTimer(_ => CheckForStall(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
    }

    /// <summary>Returns when every item has been started, by this thread or by one that took over after an item blocked.</summary>
    /// <param name="items">What to start, in order.</param>
    /// <param name="start">Starts one item. It must not throw.</param>
    /// <param name="lane">The gatherer whose lane runs this call. It gets an extra lane while an item blocks the thread.</param>
    public void Run<T>(IReadOnlyList<T> items, Action<T> start, IHoldable? lane = null)
    {
        if (items.Count == 0)
        {
            return;
        }

        Run(items.Count, i => start(items[i]), lane);
    }

    private void Run(int count, Action<int> start, IHoldable? lane)
    {
        foreach (var gatherer in gatherers)
        {
            gatherer.Hold();
        }

        var running = new Running(count, start, lane, clock.GetTimestamp());
        lock (gate)
        {
            bursts.Add(running);
            if (!watching)
            {
                watching = true;
                watch.Change(MaxWait, MaxWait);
            }
        }

        running.Go(clock);
        lock (gate)
        {
            bursts.Remove(running);
        }

        if (!LetGo(running))
        {
            lane?.TakeBack();
        }
    }

    /// <summary>Releases the gatherers. Returns false if this burst has already released them.</summary>
    private bool LetGo(Running running)
    {
        if (!running.TryLetGo())
        {
            return false;
        }

        foreach (var gatherer in gatherers)
        {
            gatherer.Release();
        }

        return true;
    }

    private void CheckForStall()
    {
        Running[] stuck;
        lock (gate)
        {
            if (bursts.Count == 0)
            {
                watching = false;
                watch.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                return;
            }

            stuck = [.. bursts.Where(burst => clock.GetElapsedTime(burst.LastStart) > MaxWait)];
        }

        foreach (var burst in stuck)
        {
            if (LetGo(burst))
            {
                burst.Lane?.Lend();
            }

            if (burst.HasMore)
            {
                ThreadPool.UnsafeQueueUserWorkItem(state => state.Burst.Go(state.Clock), (Burst: burst, Clock: clock), preferLocal: false);
            }
        }
    }

    private sealed class Running(int count, Action<int> start, IHoldable? lane, long begun)
    {
        private int next;
        private int letGo;
        private long lastStart = begun;

        public IHoldable? Lane => lane;

        public long LastStart => Volatile.Read(ref lastStart);

        public bool HasMore => Volatile.Read(ref next) < count;

        public bool TryLetGo() => Interlocked.Exchange(ref letGo, 1) == 0;

        public void Go(TimeProvider clock)
        {
            for (var i = Interlocked.Increment(ref next) - 1; i < count; i = Interlocked.Increment(ref next) - 1)
            {
                Volatile.Write(ref lastStart, clock.GetTimestamp());
                start(i);
            }
        }
    }
}
