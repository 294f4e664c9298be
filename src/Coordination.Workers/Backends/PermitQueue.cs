namespace Coordination.Workers;

/// <summary>The calls of one process that wait for a backend or hold its permits. It admits them by the grant, in memory. Its owner's lock guards it.</summary>
internal sealed class PermitQueue(BackendObservations seen)
{
    /// <summary>A refused call's permit is not used again for this time.</summary>
    private static readonly TimeSpan Cooldown = TimeSpan.FromSeconds(1);

    /// <summary>A call that has been in flight for this long was accepted.</summary>
    private static readonly TimeSpan Accepted = TimeSpan.FromSeconds(5);

    private readonly WaitingCalls waiting = new();
    private readonly HashSet<BackendCall> inFlight = [];
    private readonly Queue<DateTimeOffset> cooling = [];

    public WaitingCalls Waiting => waiting;

    public int InFlight => inFlight.Count;

    public int Unrefused => inFlight.Count(call => !call.IsRefused);

    /// <summary>What the process may still use of the limits per minute.</summary>
    public RateCredit Credit { get; private set; }

    public RateCredit Needed => waiting.Next(_ => true) is { } next ? new RateCredit(1, next.Request.Tokens) : default;

    public bool IsBeingServed(DateTimeOffset now) => inFlight.Any(call => !call.IsRefused && now - call.StartedAt > Accepted);

    public void Add(BackendCall call) => waiting.Add(call);

    /// <summary>Returns false if the call has been admitted or refused meanwhile.</summary>
    public bool Withdraw(BackendCall call) => waiting.Remove(call);

    public void Release(BackendCall call, DateTimeOffset now)
    {
        inFlight.Remove(call);
        if (call.IsRefused)
        {
            cooling.Enqueue(now + Cooldown);
        }
    }

    public void AddCredit(RateCredit more, BackendSettings? limits) =>
        Credit = new RateCredit(
            limits?.CallsPerMinute is null ? 0 : Credit.Calls + more.Calls,
            limits?.TokensPerMinute is null ? 0 : Credit.Tokens + more.Tokens
        );

    /// <summary>Admits or refuses the waiting calls that can be decided now.</summary>
    /// <param name="grant">The current grant.</param>
    /// <param name="pause">What remains of a pause.</param>
    /// <param name="isLifted">The limit does not apply.</param>
    /// <param name="now">The database clock.</param>
    /// <returns>Whether a call needs a sync: the process has no permit at all, or a breaker has no prober.</returns>
    public bool Pump(BackendGrant grant, TimeSpan pause, bool isLifted, DateTimeOffset now)
    {
        while (cooling.TryPeek(out var until) && until <= now)
        {
            cooling.Dequeue();
        }

        // Between its first refusal and its first grant, a process starts nothing.
        var room =
            pause > TimeSpan.Zero ? 0
            : isLifted ? int.MaxValue
            : grant.Permits is { } permits ? permits - inFlight.Count - cooling.Count
            : cooling.Count > 0 ? 0
            : int.MaxValue;
        var needsSync = grant.Permits == 0 && waiting.Count > 0;
        foreach (var breaker in grant.Open.Where(breaker => breaker.OpenUntil <= now && IsWaitedFor(breaker)))
        {
            seen.WantProbe(breaker.Id);
            needsSync |= breaker.Prober is null;
        }

        // A large call whose turn it is keeps it until the credit suffices, so smaller ones cannot starve it.
        while (room > 0 && Next(grant) is { } next && TryAdmit(next, grant, now))
        {
            room--;
        }

        if (grant.Open.Count > 0 || pause > BackendRules.ShortPause)
        {
            RefuseStopped(grant, pause, now);
        }

        return needsSync;
    }

    private bool IsWaitedFor(Breaker breaker) => waiting.OldestFirst.Any(call => call.Request.IsUnder(breaker.Id));

    private List<Breaker> Stopping(BackendCall call, BackendGrant grant) =>
        [.. grant.Open.Where(breaker => call.Request.IsStoppedBy(breaker.Id) && !seen.MayProbe(breaker.Id))];

    private BackendCall? Next(BackendGrant grant)
    {
        // Probes rotate among the steps, so that one request that always fails cannot keep the breaker open.
        return grant.IsOpenByErrors
            ? waiting.OldestFirst.Where(MayStart).MinBy(call => (!call.Request.IsPure, call.Request.EarlierCalls))
            : waiting.Next(MayStart);

        bool MayStart(BackendCall call) => Stopping(call, grant).Count == 0;
    }

    private void RefuseStopped(BackendGrant grant, TimeSpan pause, DateTimeOffset now)
    {
        foreach (var call in waiting.OldestFirst.ToList())
        {
            if (RefusalOf(call.Request, Stopping(call, grant), grant.Fault, pause, now) is { } refusal)
            {
                waiting.Remove(call);
                call.Refuse(refusal);
            }
        }
    }

    /// <summary>While a breaker is half-open, calls wait for the probe's result unless they have a fallback.</summary>
    private static BackendRefusal? RefusalOf(
        BackendRequest request,
        List<Breaker> stopping,
        AccountFault? fault,
        TimeSpan pause,
        DateTimeOffset now
    ) =>
        pause > BackendRules.ShortPause ? BackendRefusal.Paused(pause)
        : stopping.Find(breaker => breaker.OpenUntil > now || (request.HasFallback && breaker.Prober is not null)) is { } open
            ? BackendRefusal.Open(open, fault, now)
        : null;

    private bool TryAdmit(BackendCall call, BackendGrant grant, DateTimeOffset now)
    {
        const double Rounding = 1e-6;
        if (
            (grant.Settings?.CallsPerMinute is not null && Credit.Calls + Rounding < 1)
            || (grant.Settings?.TokensPerMinute is not null && Credit.Tokens + Rounding < call.Request.Tokens)
        )
        {
            return false;
        }

        AddCredit(new RateCredit(-1, -call.Request.Tokens), grant.Settings);
        var halfOpen = grant.Open.Where(breaker => breaker.OpenUntil <= now && call.Request.IsUnder(breaker.Id));
        var probes = halfOpen.Select(breaker => breaker.Id).Where(seen.MayProbe).ToList();
        probes.ForEach(seen.ProbeStarted);
        waiting.Served(call);
        inFlight.Add(call);
        call.Admit(grant, probes, now);
        return true;
    }
}
