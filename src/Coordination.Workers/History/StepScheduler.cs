using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>One execution of a step (decision 32). It holds the history, and passes each call to the scheduler of the caller's scope.</summary>
internal sealed class StepScheduler
{
    private readonly long startedAt;
    private readonly Dictionary<PendingCall, ScopeScheduler> bodies = [];

    /// <summary>The text that calls published in earlier executions, by key, until this one reaches the call.</summary>
    private readonly Dictionary<string, List<CallText>> earlierText = new(StringComparer.Ordinal);

    /// <summary>The events that the last try of each call has emitted, by key.</summary>
    private readonly Dictionary<string, CallEvents> callEvents = new(StringComparer.Ordinal);

    public StepScheduler(SchedulerSettings settings, IEnumerable<HistoryEntry> recorded)
    {
        (Settings, startedAt) = (settings, settings.Time.GetTimestamp());
        History = new StepHistory(settings.Past?.Dropped, RecallPast);
        ChangedPrompts = settings.ResultsForPrompts is { } results ? new ChangedPrompts(this, results) : null;
        Load(recorded);
        settings.Amend?.Invoke(History, Append);
        Idle = new IdleWatch(this) { QuietTime = settings.Replay.QuietTime(History.Progress) };
        Root = new ScopeScheduler(this, caller: null) { Stop = settings.Stop };
        settings.Suspension.Scheduler = (wait, inPlace, token) => Current.Scope.WaitAsync(Current.Call!, wait, inPlace, token);
        settings.Suspension.Raised = WakeAll;
    }

    /// <summary>Guards the history and all schedulers of the execution. The agent's code never runs under it.</summary>
    public Lock Gate { get; } = new();
    public SchedulerSettings Settings { get; }
    public StepHistory History { get; }

    /// <summary>The entries that the next commit must store, in order.</summary>
    public List<HistoryEntry> Unstored { get; } = [];
    public IdleWatch Idle { get; }

    /// <inheritdoc cref="SchedulerSettings.ResultsForPrompts"/>
    public ChangedPrompts? ChangedPrompts { get; }
    public ScopeScheduler Root { get; }

    public AsyncVoidGuard AsyncVoid => LazyInitializer.EnsureInitialized(ref field!, () => new AsyncVoidGuard(Settings.Suspension));

    /// <summary>Whether the caller is the agent's own code, and an earlier execution has run it this far.</summary>
    public bool IsReplaying => Current is { Call: null, Scope: var scope } && scope == Root && Root.IsReplaying;
    public IEnumerable<ScopeScheduler> Scopes => bodies.Values.Prepend(Root);

    /// <summary>The highest number among the awaited requests that this execution has made. A replay reaches the recorded ones one by one.</summary>
    public int Reached { get; set; }

    /// <summary>While replays are checked, the tools whose functions the agent's own code has called, in order.</summary>
    public List<string> CalledFunctions { get; } = [];

    /// <summary>The last request that a continued execution had made before it was kept; 0 for any other execution.</summary>
    public int ContinuedAfter { get; private set; }

    /// <summary>The execution's clock.</summary>
    public TimeSpan Elapsed => Settings.Time.GetElapsedTime(startedAt);

    /// <summary>Takes the published text and its name.</summary>
    public Action<string, string>? Feed { get; set; }

    /// <summary>Is called under the lock with each request whose result the code gets, and with each checkpoint that it skips to.</summary>
    public Action<RequestState>? Delivered { get; set; }

    /// <summary>Is called under the lock with each recorded request that the code makes again.</summary>
    public Action<RequestState>? Repeated { get; set; }

    /// <summary>Null unless the step is a turn that has used its conversation's state.</summary>
    public TurnState? TurnState { get; set; }

    /// <summary>
    /// Returns a test of whether the conversation's history has changed since the turn's start (true) or since now (false); null outside a turn.
    /// </summary>
    public Func<bool, Func<bool>>? WatchMessages { get; set; }

    /// <summary>Whether the step is a turn of a conversation.</summary>
    public bool IsTurn => WatchMessages is not null;

    /// <summary>The edits that calls made in earlier executions, by key, until this one reaches the call.</summary>
    public Dictionary<string, CallEdits> EarlierEdits { get; } = new(StringComparer.Ordinal);

    /// <summary>In a turn, takes the key of a call that begins, and returns what records its edits of the conversation's history.</summary>
    public Func<string, Action>? WatchEdits { get; set; }

    /// <summary>In a turn, takes the tool and the edits of a skipped call, and returns the failure to deliver if they are lost.</summary>
    public Func<string, CallEdits, Exception?>? RestoreEdits { get; set; }

    /// <summary>The calling flow. A test calls the agent itself, so its flow begins with the first call.</summary>
    public Flow Current => Flow.Current is { } flow && flow.Scope.Step == this ? flow : new Flow(Root);

    /// <summary>The recorded completion of the request that the calling flow has just made.</summary>
    public Completion? LastCompletion
    {
        get
        {
            lock (Gate)
            {
                return History.Find(Current.After)?.Completion;
            }
        }
    }

    public ScopeScheduler? BodyOf(PendingCall call) => bodies.GetValueOrDefault(call);

    /// <summary>Returns the keys of the effects that a replay has gone on without; if so asked, only those that followed a retried failure.</summary>
    public HashSet<string> ExcusedKeys(bool afterRetry)
    {
        lock (Gate)
        {
            return
            [
                .. History
                    .Excused.Where(state => state.Request.Scope is not null)
                    .Concat(Root.Replay.Matcher.Unmatched)
                    .Where(state => state.Request.Kind == RequestKind.Effect && (state.FollowsRetry || !afterRetry))
                    .Select(state => state.Request.Key!),
            ];
        }
    }

    /// <summary>Returns the recorded requests of the agent's own code that this execution has neither made again nor skipped.</summary>
    public List<RequestState> Unrequested(RequestKind kind)
    {
        lock (Gate)
        {
            return [.. Root.Replay.Matcher.Unmatched.Where(state => state.Request.Kind == kind)];
        }
    }

    /// <summary>Lets a kept execution go on with the entries that later executions have added. The caller holds the lock.</summary>
    public void Continue(IEnumerable<HistoryEntry> later)
    {
        var known = History.InScope(null).Count;
        ContinuedAfter = History.LastNumber;
        Load(later);
        Settings.WaitEndsAt = null;
        Root.Continue([.. History.InScope(null).Skip(known)]);
    }

    /// <summary>Appends an entry even if a replay is under way. The caller holds the lock.</summary>
    public void Append(HistoryEntry entry)
    {
        History.Apply(entry);
        Unstored.Add(entry);
    }

    /// <inheritdoc cref="ScopeScheduler.Take"/>
    public RequestState Take(Request request, Func<Request, Request>? allocate = null)
    {
        var flow = Current;
        lock (Gate)
        {
            return flow.Scope.Take(flow, request, allocate);
        }
    }

    /// <summary>Names the calling flow, and returns what undoes that.</summary>
    public Action Branch(string name)
    {
        var flow = Current;
        Flow.Current = flow with { After = Take(new Request(RequestKind.Branch, name)).Number, Branch = Digest.Of(flow.Branch + name) };
        return () => Flow.Current = flow;
    }

    /// <summary>Executes one try of an effect's call as a scope of its own, which a replay either skips or repeats as a whole.</summary>
    public async Task<T> InScopeAsync<T>(Func<Task<T>> body, TimeSpan limit, CancellationToken timeout)
    {
        // The caller's thread belongs to the enclosing scope, which a blocking call must not hold up.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var (caller, effect) = (Current, EffectScope.Current!);
        var recordEdits = WatchEdits?.Invoke(effect.Key);
        ScopeScheduler scope;
        lock (Gate)
        {
            caller.Call!.HasCalled = true;
            if (Settings.Blocked is not null && caller.Call.Request is { Scope: null, Kind: not RequestKind.Model } request)
            {
                CalledFunctions.Add(request.Name);
            }

            bodies[caller.Call] = scope = new ScopeScheduler(this, caller)
            {
                Stop = effect.IsRepeatable ? caller.Scope.Stop : timeout,
                Timeout = limit,
            };
        }

        try
        {
            return await scope.RunAsync(body);
        }
        finally
        {
            (effect.SuspendedBy is null ? recordEdits : null)?.Invoke();
            lock (Gate)
            {
                bodies.Remove(caller.Call!);
                if (!effect.SavesOwnEvents)
                {
                    SaveEvents(scope);
                }

                if (effect.SuspendedBy is null && scope.Text.OfCall() is { } texts)
                {
                    Append(new CallText(effect.Key, texts));
                }
            }
        }
    }

    /// <summary>Publishes text, and remembers it for every checkpoint and call that may skip the caller.</summary>
    public void Publish(string text, string name, bool isFromCheckpoint = false)
    {
        RunningCheck.ThrowIfInside();
        lock (Gate)
        {
            for (var flow = Current; flow is not null; (flow, isFromCheckpoint) = (flow.Scope.Caller, false))
            {
                flow.Scope.Text.Add(flow.After, name, text, isFromCheckpoint, isInCall: flow.Scope != Root);
            }
        }

        Feed?.Invoke(text, name);
    }

    /// <summary>Publishes the text of a call that is not made again. Only its last try counts, because a crash can repeat a try that has saved its text.</summary>
    public void Republish(string key)
    {
        lock (Gate)
        {
            foreach (var (name, text) in earlierText.Remove(key, out var tries) ? tries[^1].Texts : [])
            {
                Publish(text, name);
            }
        }
    }

    public void Emit(StepEvent emitted)
    {
        RunningCheck.ThrowIfInside();
        var flow = Current;
        lock (Gate)
        {
            flow.Scope.Events.Add(flow.After, [emitted]);
        }
    }

    /// <summary>Adds the events of a call's try to the history, in place of those of earlier tries. Returns whether the history has changed.</summary>
    public bool SaveEvents(ScopeScheduler scope)
    {
        lock (Gate)
        {
            var events = scope.Events.All;
            if (events.Length == 0 && !callEvents.ContainsKey(scope.Key!))
            {
                return false;
            }

            var caller = scope.Caller!;
            while (caller.Scope != Root)
            {
                caller = caller.Scope.Caller!;
            }

            Append(callEvents[scope.Key!] = new CallEvents(scope.Key!, events) { Request = caller.Call!.Request.Number });
            return true;
        }
    }

    /// <summary>
    /// Returns the events of the agent's own code, of the calls that have succeeded, and of the calls around the caller. A call's events count whether or not
    /// this execution has reached it, and whatever has become of the call that encloses it.
    /// </summary>
    public StepEvent[] Events(Func<string, bool> hasSucceeded)
    {
        List<(int After, StepEvent Event)> own;
        List<CallEvents> calls;
        List<StepEvent> pending = [];
        lock (Gate)
        {
            (own, calls) = ([.. Root.Events.Positioned], [.. callEvents.Values]);
            for (var scope = Current.Scope; scope != Root; scope = scope.Caller!.Scope)
            {
                pending.AddRange(scope.Events.All);
            }
        }

        var ofCalls = calls
            .Where(call => hasSucceeded(call.Key))
            .SelectMany(call => call.Events.Select(one => (After: call.Request, Event: one)));
        return [.. ofCalls.Concat(own).OrderBy(one => one.After).Select(one => one.Event), .. pending];
    }

    private void Load(IEnumerable<HistoryEntry> recorded)
    {
        foreach (var entry in recorded)
        {
            History.Apply(entry);
            TurnState ??= entry as TurnState;
            if (entry is CallText text)
            {
                earlierText.GetOrAdd(text.Key).Add(text);
            }
            else if (entry is CallEvents call)
            {
                callEvents[call.Key] = call;
            }
            else if (entry is CallEdits edits)
            {
                EarlierEdits[edits.Key] = edits;
            }
        }
    }

    /// <summary>Returns the dropped requests, as a replay would have left them after it had skipped them.</summary>
    private List<RequestState> RecallPast()
    {
        var (past, whole) = (Settings.Past!, new StepHistory());
        foreach (var entry in past.WholeHistory())
        {
            whole.Apply(entry);
            if (entry is CallText text && past.Dropped.Names.Has(text.Key))
            {
                earlierText.GetOrAdd(text.Key).Add(text);
            }
        }

        var dropped = whole.Requests.Where(state => past.Dropped.SpanOf(state.Number) is not null).ToList();
        dropped.ForEach(state => state.DeliveredAfter = 0);
        past.Recalled(dropped);
        return dropped;
    }

    private void WakeAll()
    {
        _ = Detached.Run(Idle.LimitUnwindingAsync);
        lock (Gate)
        {
            foreach (var scope in Scopes)
            {
                scope.Wake();
            }
        }
    }
}
