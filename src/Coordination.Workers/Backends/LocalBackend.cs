namespace Coordination.Workers;

/// <summary>One backend as this process knows it. Calls take permits from it in memory; <see cref="BackendSync"/> takes its reports and brings it grants.</summary>
internal sealed class LocalBackend
{
    private readonly Lock gate = new();
    private readonly BackendObservations seen = new();
    private readonly PermitQueue queue;
    private readonly SlotThrottle throttle;
    private readonly Dictionary<Guid, DateTimeOffset> suspended = [];
    private readonly BackendSettings? inCode;
    private readonly TimeSpan outageAllowance;
    private readonly TimeProvider time;
    private (DateTimeOffset Now, long At) clock;

    /// <summary>A pause and a series of refusals that this process has seen, and that the grant may not show yet.</summary>
    private DateTimeOffset pausedUntil;
    private DateTimeOffset? refusedSince;
    private DateTimeOffset servedAt;
    private bool hasUnreportedPause;

    public LocalBackend(string name, BackendSettings? inCode, TimeSpan outageAllowance, TimeProvider time)
    {
        (Name, this.inCode, this.outageAllowance, this.time) = (name, inCode, outageAllowance, time);
        (queue, throttle) = (new PermitQueue(seen), new SlotThrottle(name));
        clock = (time.GetUtcNow(), time.GetTimestamp());
        Grant = BackendGrant.Of(new BackendState(), inCode, process: "");
    }

    /// <summary>Raised when a call waits for something that only a sync can bring.</summary>
    public event Action? NeedsSync;

    public string Name { get; }

    public BackendGrant Grant { get; private set; }

    public bool IsDeclared => Grant.Settings is not null;

    /// <summary>Whether the process has read the backend's state at least once.</summary>
    public bool HasSynced { get; private set; }

    /// <summary>The database clock as this process knows it.</summary>
    public DateTimeOffset Now => Locked(() => clock.Now + time.GetElapsedTime(clock.At));

    public bool HasUnreportedRefusal => Locked(() => seen.HasRefusal);

    public bool IsPaused => Locked(() => Pause > TimeSpan.Zero);

    /// <summary>Whether no call waits or runs.</summary>
    public bool IsIdle => Locked(() => queue.InFlight + queue.Waiting.Count == 0 && suspended.Count == 0);

    /// <summary>An undeclared endpoint that has served no call for the outage allowance is down, not busy. Its refusals count as failures, and no limit delays them.</summary>
    public bool IsDown => Locked(() => !IsDeclared && RefusedSince is { } since && since >= servedAt && Now - since >= outageAllowance);

    private DateTimeOffset? RefusedSince => Grant.Limit.RefusedSince ?? refusedSince;

    private TimeSpan Pause => (pausedUntil > Grant.Limit.PausedUntil ? pausedUntil : Grant.Limit.PausedUntil) - Now;

    /// <summary>Queues a call, which may be admitted or refused at once.</summary>
    public BackendCall Request(BackendRequest request) =>
        Locked(() =>
        {
            var call = new BackendCall(this, request);
            suspended.Remove(request.Step);
            queue.Add(call);
            if (Pump())
            {
                NeedsSync?.Invoke();
            }

            return call;
        });

    /// <inheritdoc cref="PermitQueue.Withdraw"/>
    public bool Withdraw(BackendCall call) => Locked(() => queue.Withdraw(call));

    /// <summary>Counts a step as waiting for the backend outside its slot.</summary>
    public void Suspended(Guid step, TimeSpan duration) => Locked(() => suspended[step] = Now + duration);

    public void Observe(
        Action<BackendObservations, BackendGrant> record,
        TimeSpan? retryAfter = null,
        bool isRefusal = false,
        bool isServed = false
    )
    {
        lock (gate)
        {
            record(seen, Grant);
            if (
                retryAfter is { Ticks: > 0 } hint
                && (hint < LimitRules.MaxPause ? hint : LimitRules.MaxPause) is var pause
                && pause > Pause
            )
            {
                (pausedUntil, hasUnreportedPause) = (Now + pause, true);
            }

            if (isServed)
            {
                (servedAt, refusedSince) = (Now, null);
            }
            else if (isRefusal)
            {
                refusedSince ??= Now;
            }
        }
    }

    public void Release(BackendCall call, RateCredit unused)
    {
        lock (gate)
        {
            queue.Release(call, Now);
            queue.AddCredit(unused, Grant.Settings);
            Pump();
        }
    }

    public BackendReport Report(string process) =>
        Locked(() =>
        {
            Pump();
            var now = Now;
            suspended.Where(step => step.Value <= now).ToList().ForEach(step => suspended.Remove(step.Key));
            var report = new BackendReport
            {
                Process = process,
                InCode = inCode,
                Load = new BackendLoad(queue.InFlight, queue.Unrefused, queue.Waiting.Count, suspended.Count),
                Permits = Grant.Permits,
                IsServed = queue.IsBeingServed(now),
                Pause = hasUnreportedPause ? pausedUntil - now : TimeSpan.Zero,
                Credit = queue.Credit,
                Needed = queue.Needed,
            };
            (hasUnreportedPause, refusedSince) = (false, null);
            return seen.TakeInto(report);
        });

    /// <param name="grant">The new grant.</param>
    /// <param name="credit">What the process has drawn from the buckets.</param>
    /// <param name="process">This process.</param>
    /// <param name="read">The database clock when the state was read, and this process's timestamp of that moment.</param>
    public void Accept(BackendGrant grant, RateCredit credit, string process, (DateTimeOffset Now, long At) read)
    {
        lock (gate)
        {
            // The shared state has the reported pause now, and an operator may reset it there.
            (Grant, clock, pausedUntil) = (grant, read, hasUnreportedPause ? pausedUntil : default);
            HasSynced = true;
            queue.AddCredit(credit, grant.Settings);
            seen.Appointed(grant.Open.Where(breaker => breaker.Prober == process).Select(breaker => breaker.Id));
            Pump();
            throttle.Adjust(queue.Waiting.OldestFirst, grant.Permits, Now);
        }
    }

    /// <summary>Admits the calls for which only time had to pass.</summary>
    public void Advance() => Locked(Pump);

    private bool Pump() => queue.Pump(Grant, Pause, IsDown, Now);

    private T Locked<T>(Func<T> action)
    {
        lock (gate)
        {
            return action();
        }
    }
}
