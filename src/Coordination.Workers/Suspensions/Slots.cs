namespace Coordination.Workers;

/// <summary>The concurrency slots of one agent type in this process. New deliveries and takeovers get them in order of arrival.</summary>
internal sealed class Slots(int count) : IDisposable
{
    private readonly SemaphoreSlim free = new(count, count);

    private readonly Lock gate = new();

    /// <summary>How many slots each backend lets the agent type occupy, and how many are withheld for that reason.</summary>
    private readonly Dictionary<string, int> caps = new(StringComparer.Ordinal);
    private int withheld;
    private int replying;
    private DateTimeOffset turnsReportedAt = DateTimeOffset.MinValue;

    public int Count { get; } = count;

    public ClaimsAhead Ahead { get; } = new(count);

    public int Occupied => Count - Free - Volatile.Read(ref withheld);

    private int ToWithhold => caps.Count == 0 ? 0 : Count - caps.Values.Min();

    public int Free => free.CurrentCount;

    /// <summary>How many slots the backends let the agent type occupy; null unless they withhold one.</summary>
    public int? Cap
    {
        get
        {
            lock (gate)
            {
                return withheld > 0 ? Count - ToWithhold : null;
            }
        }
    }

    /// <summary>Whether working attempts occupy every slot, so that neither a backend's throttle nor a hanging agent makes steps wait.</summary>
    public bool AreAllWorking => Occupied == Count && Hanging == 0;

    /// <summary>Whether the worker has logged that there are too few slots.</summary>
    public bool WereReportedFull { get; set; }

    /// <summary>Whether stored claims are waiting for a slot. New commands then queue behind them instead of waiting in memory.</summary>
    public bool AreBehind { get; set; }

    /// <summary>Whether this process is taking stored claims as slots become free, so that a new one needs no wake-up.</summary>
    public bool AreRefilled { get; set; }

    /// <summary>The slots held by agents that ignore cancellation. Each is released when its agent returns.</summary>
    public int Hanging => Volatile.Read(ref hanging);

    private int hanging;

    /// <summary>Whether the worker should log now that turns wait for a slot, which it does at most once a minute.</summary>
    public bool ReportsWaitingTurns(DateTimeOffset now)
    {
        lock (gate)
        {
            if (!AreAllWorking || now - turnsReportedAt < TimeSpan.FromMinutes(1))
            {
                return false;
            }

            turnsReportedAt = now;
            return true;
        }
    }

    public void Hang(int change) => Interlocked.Add(ref hanging, change);

    /// <summary>Returns false if no slot became free in time.</summary>
    public async Task<bool> WaitAsync(TimeSpan atMost, TimeProvider time, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (TryTake())
        {
            return true;
        }

        // The timeout uses the given clock; the semaphore's own timeout would use the system clock.
        using var late = new CancellationTokenSource(atMost, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        var waiting = free.WaitAsync(either.Token);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (waiting.IsCompletedSuccessfully)
        {
            return true;
        }

        cancellationToken.ThrowIfCancellationRequested();
        return false;
    }

    public Task WaitAsync(CancellationToken cancellationToken) => free.WaitAsync(cancellationToken);

    public bool TryTake() => free.Wait(TimeSpan.Zero);

    /// <summary>Takes a slot in spite of a backend's throttle, which withholds the next released one instead.</summary>
    public bool TryTakeWithheld()
    {
        lock (gate)
        {
            if (withheld == 0)
            {
                return false;
            }

            withheld--;
            return true;
        }
    }

    public void Release()
    {
        lock (gate)
        {
            if (withheld < ToWithhold)
            {
                withheld++;
            }
            else
            {
                free.Release();
            }
        }
    }

    /// <summary>
    /// Releases the slot of an attempt whose agent has returned, so that the next attempt's claim can share a commit with its reply. It refuses if as many
    /// replies as there are slots and claims ahead are uncommitted. After it returns true, the caller calls <see cref="Replied"/> instead of <see cref="Release"/>.
    /// </summary>
    public bool TryReleaseBeforeReply()
    {
        if (Interlocked.Increment(ref replying) > Count + Ahead.Limit)
        {
            Replied();
            return false;
        }

        Release();
        return true;
    }

    public void Replied() => Interlocked.Decrement(ref replying);

    /// <summary>Lets only so many more steps start than run now, which may be negative, but at least one run. Null ends this backend's throttle.</summary>
    public void Throttle(string backend, int? more)
    {
        lock (gate)
        {
            caps.Remove(backend);
            if (Occupied + more is { } cap)
            {
                caps[backend] = Math.Clamp(cap, 1, Count);
            }

            for (; withheld > ToWithhold; withheld--)
            {
                free.Release();
            }

            while (withheld < ToWithhold && TryTake())
            {
                withheld++;
            }
        }
    }

    public void Dispose() => free.Dispose();
}
