namespace Coordination.Workers;

/// <summary>
/// Schedules the calls of one scope, which is the agent's own code or the call of one effect:
/// 1. a request is matched with the history, or appended to it;
/// 2. results are delivered one at a time, while no thread executes the scope's code, so their order decides every race;
/// 3. a replay delivers them in their recorded order;
/// 4. no live call starts until the history is used up, so a replay that differs is held before it acts.
/// </summary>
internal sealed partial class ScopeScheduler
{
    /// <summary>The scope whose start or delivery the current thread is executing, and the delivered call.</summary>
    [ThreadStatic]
    private static (ScopeScheduler? Scope, PendingCall? Call) inline;

    private readonly EffectScope? effect;
    private readonly string? toolCall = ToolCall.CurrentId;
    private readonly TimeSpan startedAt;
    private readonly HashSet<PendingCall> open = [];
    private readonly List<PendingCall> unstarted = [];
    private readonly Dictionary<int, TimeSpan> deliveredAt = [];

    /// <param name="step">The execution.</param>
    /// <param name="caller">The flow that executes the enclosing call; null for the agent's own code.</param>
    public ScopeScheduler(StepScheduler step, Flow? caller)
    {
        (Step, Caller, effect, startedAt) = (step, caller, caller is null ? null : EffectScope.Current, step.Elapsed);
        Replay = step.Settings.ReplayOf(step, Key);
        Threads = new ScopeThreads(() =>
        {
            Volatile.Write(ref activeAt, step.Elapsed.Ticks);
            Wake();
        });
        activeAt = startedAt.Ticks;
    }

    public StepScheduler Step { get; }
    public Flow? Caller { get; }
    public string? Key => effect?.Key;
    public ScopeReplay Replay { get; }
    public ScopeThreads Threads { get; }
    public ScopeText Text { get; } = new();
    public ScopeEvents Events { get; } = new();
    public IReadOnlyCollection<PendingCall> Open => open;

    /// <summary>Ends the scope's live calls: the attempt's token, or that of an enclosing call that cannot be suspended.</summary>
    public required CancellationToken Stop { get; init; }

    /// <summary>The timeout of the enclosing call.</summary>
    public TimeSpan Timeout { get; init; }

    private SchedulerSettings Settings => Step.Settings;

    /// <summary>Whether a suspension is unwinding the scope. A call that cannot be repeated goes on.</summary>
    private bool IsSuspended => Settings.Suspension.IsRaised && effect is not { MustFinish: true };

    /// <summary>Whether the code has been given an end that the history lacks, so that nothing which it does afterwards may be recorded.</summary>
    private bool IsUnwinding => IsSuspended || Stop.IsCancellationRequested || isClosed;

    /// <summary>Whether this is the given scope, or a function that it has called directly or indirectly.</summary>
    public bool IsWithin(ScopeScheduler outer) => this == outer || Caller?.Scope.IsWithin(outer) == true;

    /// <summary>Makes a request that needs no completion. The caller holds the lock.</summary>
    /// <param name="flow">The calling flow.</param>
    /// <param name="request">The request.</param>
    /// <param name="allocate">Adds the key or the value to a new request.</param>
    public RequestState Take(Flow flow, Request request, Func<Request, Request>? allocate)
    {
        RunningCheck.ThrowIfInside();
        // A kept execution that makes a request was not idle, so it unwinds as in production.
        StopKeeping();
        request = InFlow(flow, request);
        var recorded = Replay.Match(request);
        if (!IsUnwinding && Replay.Supersedes(request, recorded, out var difference))
        {
            Hold(difference);
        }
        else if (recorded is not null)
        {
            recorded.Content = Settings.Blocked is null ? null : request.Content;
            Step.Repeated?.Invoke(recorded);
            return recorded;
        }

        if (!IsUnwinding)
        {
            Hold(Step.ChangedPrompts?.Objection(request));
        }

        if (!IsUnwinding && Replay.Matcher.Ambiguity is var (checkpoint, skipped))
        {
            Hold(Replay.AfterCheckpoint(checkpoint, skipped));
        }

        if (!IsUnwinding)
        {
            Hold(Replay.SkippedQuestion());
        }

        var (content, prompt) = (request.Content, request.Prompt);
        request = Replay.Locate(request) with
        {
            Content = null,
            Prompt = null,
            StartedAt = Step.History.LastNumber == 0 ? Settings.StartedAt : null,
            Number = Step.History.LastNumber + 1,
            AfterCheckpoint = Replay.Matcher.CheckpointAt(flow.After),
            KeptEquals = Replay.Matcher.TakeKeptEquals(request),
        };
        request = allocate?.Invoke(request) ?? request;
        if (IsUnwinding && !SavesProgress(request))
        {
            return new RequestState(request with { Number = 0 }, []);
        }

        Replay.WithdrawOvertaken();
        if (Replay.Matcher.TakeSuperseded() is { } superseded)
        {
            Replay.Amend(AmendmentKind.Withdrawn, [superseded]);
            request = request with { Replaces = superseded.Number };
        }

        Replay.Append(
            request with
            {
                Outline = prompt is null ? null : Step.ChangedPrompts!.Outlines.Add(request.Number, prompt.Value, Replay.IsOver),
            }
        );
        var added = Step.History.Find(request.Number)!;
        added.Content = Replay.IsOver && Settings.Blocked is null ? null : content;
        return added;
    }

    /// <summary>Returns the request with its position. The caller holds the lock.</summary>
    public Request InFlow(Flow flow, Request request)
    {
        var tool = ToolCall.CurrentId is var id && id != toolCall ? id : null;
        var lag =
            inline.Scope == this
                ? 0
                : 1 + (Step.Elapsed - stalled.Total - deliveredAt.GetValueOrDefault(flow.After, startedAt)).TotalMilliseconds;
        return request with
        {
            After = flow.After,
            Scope = Key,
            Branch = tool is null ? flow.Branch : $"{flow.Branch}/{tool}",
            LagMs = (int)lag,
        };
    }

    /// <summary>Makes an awaited request. Its task never completes synchronously unless the scope is unwinding.</summary>
    public Task<T> RequestAsync<T>(
        Flow flow,
        Request request,
        Func<Request, Request>? allocate,
        Func<PendingCall, Task<T>> run,
        CancellationToken token
    )
    {
        PendingCall<T>? call = null;
        var startsNow = false;
        lock (Step.Gate)
        {
            var last = Step.History.LastNumber;
            var entry = Take(flow, request, allocate);
            if (!IsUnwinding || SavesProgress(request))
            {
                open.Add(call = new PendingCall<T>(entry, run, token) { IsKnown = entry.Number <= last });
                Step.Reached = Math.Max(Step.Reached, entry.Number);
                (inline.Scope == this ? inline.Call : null)?.HasReaction = true;
                failed.GetValueOrDefault(flow.After)?.HasReaction = true;
                NoteFallback(call);
                startsNow = Admit(call);
            }
            else if (IsSuspended && inline.Scope is null)
            {
                Step.Idle.LateCall();
            }
        }

        if (call is null)
        {
            return RefuseAsync<T>();
        }

        Flow.Current = flow with { After = call.Request.Number };
        if (startsNow)
        {
            Threads.Enter();
            Start(call);
            Threads.Leave();
        }
        else
        {
            // The caller may block on the task, and then never leaves the scope.
            Wake();
        }

        return call.Task;
    }

    /// <summary>An agent that is asked to stop may still save a checkpoint, or change a record before it returns.</summary>
    private bool SavesProgress(Request request) =>
        request.Kind is RequestKind.Checkpoint or RequestKind.RecordChange && Replay.IsOver && !IsSuspended && !isClosed;

    /// <summary>Queues the call, and returns whether it may start at once.</summary>
    private bool Admit(PendingCall call)
    {
        if (call.Recorded is not null)
        {
            Replay.Add(call);
        }
        else if (!Replay.IsOver || unstarted.Count > 0 || !Replay.MayStart(call))
        {
            unstarted.Add(call);
        }
        else
        {
            SetState(call, CallState.Running);
        }

        return call.State == CallState.Running;
    }

    private async Task<T> RefuseAsync<T>()
    {
        if (Settings.Suspension.Ignored.IsCompleted)
        {
            // A loop that retries every exception must not keep a processor busy.
            await Task.Delay(PollInterval, Settings.Time, CancellationToken.None);
        }

        throw Refusal();
    }

    private Exception Refusal()
    {
        if (IsSuspended && Settings.Suspension.Signal is { } signal)
        {
            Settings.Suspension.Throwing(signal, effect);
            // The enclosing call counts as suspended only if this very signal escapes from it.
            return effect?.SuspendedBy ?? signal;
        }

        return Stop.IsCancellationRequested
            ? new OperationCanceledException(Stop)
            : new InvalidOperationException(
                "A call was requested after the agent or the enclosing effect had returned. Await every task that the code starts."
            );
    }

    private void Hold(Nondeterminism? difference)
    {
        if (difference is not null)
        {
            var signal = Settings.Suspension.Raise(difference.ToSignal(Settings));
            effect?.Suspend(signal);
        }
    }
}
