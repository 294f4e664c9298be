namespace Coordination.Workers;

// Starting calls, and delivering their results one at a time.
internal sealed partial class ScopeScheduler
{
    /// <summary>Code that has blocked for this long is assumed to wait for a result, as with <c>Task.Result</c>.</summary>
    private static readonly TimeSpan BlockedAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The live calls that have ended. Events that happened during a suspension are ordered by their stored times.</summary>
    private readonly PriorityQueue<PendingCall, (DateTimeOffset, int)> ready = new();

    /// <summary>The call that is delivered next, while it loads its recorded result or takes its message.</summary>
    private PendingCall? reserved;

    /// <summary>The number of waits that are still finding out whether their event has happened.</summary>
    private int checking;

    /// <summary>The time spent in stalled replays. It does not count as lag, or each replay would wait longer than the one before.</summary>
    private (TimeSpan Total, TimeSpan Until) stalled;
    private long activeAt;
    private bool isWoken;
    private bool isPolling;

    /// <summary>When a thread last left the scope's code, on the execution's clock.</summary>
    public TimeSpan ActiveAt => TimeSpan.FromTicks(Volatile.Read(ref activeAt));

    /// <summary>The number of results that the scope's code has got. The caller holds the lock.</summary>
    public int Deliveries => deliveredAt.Count;

    /// <summary>Whether the scope's code has got a result that no earlier execution had. The caller holds the lock.</summary>
    public bool HasNewResult { get; private set; }

    /// <summary>Whether the scope's code is executing, as opposed to awaiting or blocking on something.</summary>
    public bool IsBusy => IsThreadBusy || Volatile.Read(ref heldActivations) > 0;

    private bool IsThreadBusy => Threads.AreRunning && !(Step.Elapsed - ActiveAt > BlockedAfter && Threads.AreBlocked);

    /// <summary>Has a pool thread check what can happen next.</summary>
    public void Wake()
    {
        if (!Interlocked.Exchange(ref isWoken, true))
        {
            ThreadPool.UnsafeQueueUserWorkItem(static scope => scope.Advance(), this, preferLocal: false);
        }
    }

    /// <summary>Marks the call as waiting until the token fires. The task completes when the step is suspended.</summary>
    public async Task WaitAsync(PendingCall call, Wait wait, TimeSpan inPlace, CancellationToken cancellationToken)
    {
        var interrupts = Interrupts(wait);
        var until = Step.Elapsed + inPlace;
        var waiting = new PendingWait(wait, interrupts ? Replay.InPlaceUntil(wait, until, startedAt + (Timeout / 2)) : until);
        lock (Step.Gate)
        {
            call.Waiting = waiting;
            if (wait is Wait.Answer)
            {
                Step.Idle.Asking(call);
            }

            SetState(call, CallState.Waiting);
        }

        Wake();
        try
        {
            await waiting.Released.Task.WaitAsync(cancellationToken);
            if (interrupts && Settings.Suspension.IsRaised)
            {
                Replay.SuspendedInCall(Caller!.Call!.Request.Name);
            }
        }
        finally
        {
            lock (Step.Gate)
            {
                if (call.State == CallState.Waiting && ReferenceEquals(call.Waiting, waiting))
                {
                    SetState(call, CallState.Running);
                }
            }
        }
    }

    /// <summary>Completes when the call's event is the next that the agent sees. A wait that loses a race is cancelled before that, and so takes no message.</summary>
    public Task ReserveDeliveryAsync(PendingCall call, DateTimeOffset at)
    {
        var granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (Step.Gate)
        {
            (call.Reservation, call.At) = (granted, at);
            Ended(call);
        }

        return granted.Task;
    }

    /// <summary>Gives up the reservation of a call that does not end yet, for example because another call has taken its message.</summary>
    public void CancelReservation(PendingCall call)
    {
        lock (Step.Gate)
        {
            (reserved, call.At) = (null, null);
        }

        Wake();
    }

    /// <inheritdoc cref="ScopeReplay.KeepsCallsInMemory"/>
    public bool KeepsInMemory(Wait wait) => Replay.KeepsCallsInMemory && Interrupts(wait);

    private bool Interrupts(Wait wait) => effect is { MustFinish: true } && wait is { IsAwaited: true } and not Wait.Answer;

    /// <summary>Lets a waiting call go on, or ends it with an error. The caller holds the lock.</summary>
    public void Release(PendingCall call, Exception? error = null)
    {
        SetState(call, CallState.Running);
        _ = error is null ? call.Waiting!.Released.TrySetResult() : call.Waiting!.Released.TrySetException(error);
    }

    private void Advance()
    {
        Volatile.Write(ref isWoken, false);
        Action? next;
        lock (Step.Gate)
        {
            if ((next = Next()) is null)
            {
                Step.Idle.Check();
                return;
            }

            Volatile.Write(ref activeAt, Step.Elapsed.Ticks);
            Threads.Enter();
        }

        next();
        Threads.Leave();
    }

    private Action? Next()
    {
        if (IsKept && !IsUnwinding)
        {
            return Park();
        }

        if (open.Count == 0 && !hasReturned)
        {
            return AwaitCode();
        }

        if (IsBusy)
        {
            return Poll();
        }

        if (IsUnwinding || Settings.Suspension.IsRaised)
        {
            ReleaseWaits();
        }

        return IsUnwinding ? Unwind()
            : reserved is not null ? (reserved.State == CallState.Ready ? Deliver(reserved) : null)
            : Replay.Next() is { } recorded ? StartAll([reserved = recorded])
            : !Replay.TryEnd() ? AwaitReplay()
            : NextLive();
    }

    private Action? NextLive()
    {
        if (unstarted.Count > 0 && unstarted.Where(Replay.MayStart).ToArray() is [_, ..] calls)
        {
            unstarted.RemoveAll(calls.ToHashSet().Contains);
            return StartAll(calls);
        }

        if (hasReturned)
        {
            Hold(Replay.Ended(Caller is null && thrown is null ? failed.Values : []));
            isClosed = true;
            return Wake;
        }

        // With no call in flight, nothing is about to cancel the loser. A time limit that was met stays met.
        if (
            open.All(other => other.AwaitsCancellation || other.State == CallState.Waiting)
            && Replay.TakePostponed(other => !other.IsTimeLimit) is { } loser
        )
        {
            return StartAll([reserved = loser]);
        }

        if (checking > 0 || !ready.TryDequeue(out var call, out _))
        {
            return unstarted.Count > 0 ? AwaitBlockedCalls() : null;
        }

        if (call.Reservation is not { } granted)
        {
            return Deliver(call);
        }

        (reserved, call.Reservation) = (call, null);
        SetState(call, CallState.Running);
        return granted.SetResult;
    }

    /// <summary>Gives unrecorded work, such as a delay or an HTTP request, time to reach the next recorded request.</summary>
    private Action? AwaitReplay()
    {
        if (Replay.MayCatchUp(Step.Elapsed - ActiveAt) && !(Settings.Now() > Settings.WaitEndsAt))
        {
            // Code that has returned, or has requested a call without a recorded result, is on another path and not blocked.
            return (hasReturned || unstarted.Exists(call => !call.IsKnown || !call.Request.IsWait) ? null : AwaitCode()) ?? Poll();
        }

        var ending =
            !hasReturned ? "waits for another result"
            : thrown is null ? "returns"
            : $"throws {thrown.GetType().Name}";
        stalled = (stalled.Total + Step.Elapsed - (ActiveAt > stalled.Until ? ActiveAt : stalled.Until), Step.Elapsed);
        EndBeforeHold = hasReturned && !Settings.Suspension.IsRaised ? new(thrown) : null;
        Hold(Replay.Stalled(ending, hasCrashed: thrown is not (null or PermanentFailure)));
        Wake();
        return null;
    }

    private Action? AwaitBlockedCalls()
    {
        if (Replay.Blocked(unstarted, open, Step.Elapsed - ActiveAt) is not { } difference)
        {
            return Poll();
        }

        Hold(difference);
        return Wake;
    }

    private Action? Poll()
    {
        if (!Interlocked.Exchange(ref isPolling, true))
        {
            _ = PollAsync();
        }

        return null;

        async Task PollAsync()
        {
            await Task.Delay(PollInterval, Settings.Time, CancellationToken.None);
            Volatile.Write(ref isPolling, false);
            Wake();
        }
    }

    private Action StartAll(PendingCall[] calls)
    {
        Array.ForEach(calls, call => SetState(call, CallState.Running));
        return () => Array.ForEach(calls, Start);
    }

    private void Start(PendingCall call)
    {
        if (call.Context is { } context)
        {
            ExecutionContext.Run(context, _ => _ = RunAsync(), null);
        }
        else
        {
            _ = RunAsync();
        }

        async Task RunAsync()
        {
            await CallerContext.Leave();
            Flow.Current = new Flow(this) { Call = call, After = call.Request.Number };
            try
            {
                await call.RunAsync();
            }
            catch (Exception error)
            {
                call.Error = error;
            }

            lock (Step.Gate)
            {
                Ended(call);
            }
        }
    }

    private void Ended(PendingCall call)
    {
        SetState(call, CallState.Ready);
        if (reserved != call)
        {
            ready.Enqueue(call, (call.At ?? Settings.Now(), call.Request.Number));
        }

        Wake();
    }

    private void SetState(PendingCall call, CallState state)
    {
        if (call.Request.IsWait)
        {
            checking += (state == CallState.Running ? 1 : 0) - (call.State == CallState.Running ? 1 : 0);
        }

        call.State = state;
    }

    /// <summary>The request whose result has continued the scope's code last.</summary>
    public Request? LastDelivered { get; private set; }

    private Action Deliver(PendingCall call)
    {
        reserved = null;
        if (call is { Recorded.Threw: false, Error: PermanentFailure unreadable } && !Settings.IsOffline)
        {
            Hold(Nondeterminism.Unreadable(call.Request, unreadable.Message));
            return Wake;
        }

        if (call.Recorded is null || call.Entry.IsUnordered)
        {
            Replay.Append(call.Recorded ?? CompletionOf(call));
        }

        HasNewResult |= call.HasCalled || (call.Recorded is null && call.Request.IsWait);

        if (call.Error is not null)
        {
            failed[call.Request.Number] = call;
            withoutFallback.Add(call);
        }

        deliveredAt[call.Request.Number] = Step.Elapsed - stalled.Total;
        (call.Entry.DeliveredAfter, call.DeliveredAt) = (Step.History.LastNumber, Step.Reached);
        Step.Delivered?.Invoke(call.Entry);
        open.Remove(call);
        LastDelivered = call.Request;
        if (Settings.WatchesRaces)
        {
            RaceLosers.BeforeDelivery(call, open);
        }

        var edits = call.Request.Key is { } key && Step.EarlierEdits.Remove(key, out var earlier) ? earlier : null;
        return () =>
        {
            call.Error = (edits is null ? null : Step.RestoreEdits?.Invoke(call.Request.Name, edits)) ?? call.Error;
            RunInline(call, call.Deliver);
        };
    }

    private Completion CompletionOf(PendingCall call) =>
        new(call.Request.Number)
        {
            Value = call.Value,
            Threw = call.Error is not null,
            IsUnseen =
                call is { Request.Kind: RequestKind.ChildRun, IsVote: false, Error: null, HasLostToChild: false }
                && RaceLosers.HasLost(call),
            Failure = call.Error is EffectFailure failure ? RecordedFailure.Of(failure) : null,
            CancelledAfterMs = call is { Error: OperationCanceledException, CallerToken.IsCancellationRequested: true }
                ? (int)(Step.Elapsed - startedAt).TotalMilliseconds
                : null,
        };

    private void RunInline(PendingCall? cause, Action code)
    {
        var before = inline;
        inline = (this, cause);
        try
        {
            code();
        }
        finally
        {
            inline = before;
        }
    }
}
