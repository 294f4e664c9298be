using System.Runtime.ExceptionServices;

namespace Coordination.Workers;

// The start and the end of the scope's code: its return, its failure, and the unwinding after a suspension.
internal sealed partial class ScopeScheduler
{
    private readonly TaskCompletionSource drained = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The calls whose failure or cancellation the code has seen, by number.</summary>
    private readonly Dictionary<int, PendingCall> failed = [];

    /// <summary>Those of them that no act has followed yet.</summary>
    private readonly List<PendingCall> withoutFallback = [];
    private bool hasReturned;
    private Exception? thrown;

    /// <summary>The code has returned, and its replay is over. Calls in flight finish, and no other starts.</summary>
    private bool isClosed;

    /// <summary>Completes when the code has returned and no call is in flight.</summary>
    public Task Drained => drained.Task;

    /// <summary>Whether the code has returned a result.</summary>
    public bool HasCompleted => hasReturned && thrown is null;

    /// <summary>The backoffs that the code has not acted on, as when one branch of <c>Task.WhenAll</c> fails while another waits.</summary>
    public List<PendingCall> UnhandledBackoffs =>
        [
            .. failed.Values.Where(call =>
                call is { HasReaction: false, Error: EffectFailure { Retryable: true, RetryAfter: not null } failure }
                && Settings.IsUndeclared(failure)
            ),
        ];

    /// <summary>Executes the scope's code. Its result is an act like any other, so it waits until the replay is over.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> code)
    {
        await using var stopping = Stop.UnsafeRegister(_ => Wake(), null);
        Task<T> execution = null!;
        RunInline(cause: null, () => execution = ExecuteAsync(code));
        await drained.Task;
        lock (Step.Gate)
        {
            Replay.Abandon();
            if (thrown is not null && !IsSuspended && !Settings.Stop.IsCancellationRequested)
            {
                RetryAfter(thrown);
            }
        }

        var result = await execution;
        if (!Replay.IsOver)
        {
            ExceptionDispatchInfo.Throw(Refusal());
        }

        NoteResultAfterRefusal();
        return result;
    }

    /// <summary>Reports the refused effects that only the result follows, because a later step or the parent run may fall back on that result.</summary>
    private void NoteResultAfterRefusal()
    {
        lock (Step.Gate)
        {
            foreach (var call in withoutFallback)
            {
                if (call is { Request.IsAct: true, Error: EffectFailure { Retryable: false } refusal })
                {
                    Settings.FellBack?.Invoke(refusal, true);
                }
            }
        }
    }

    /// <summary>
    /// Lets the next execution make the calls again that caused the code to fail. A failure stays in the history if the code has declared it and gone on to act or to
    /// ask a model, because a retry would then do the work of its fallback a second time. The caller holds the lock.
    /// </summary>
    public void RetryAfter(Exception? error)
    {
        Retry([
            .. failed.Values.Where(call =>
                (
                    error is not null
                    && SdkErrors.Wraps(error, call.Error!)
                    && call.Error is not EffectFailure { Retryable: false, HasFallback: true }
                    && !(Settings.KeepsFollowedFailures && call is { HasFallback: true, HasReaction: true })
                )
                || (
                    call.Error is EffectFailure { Retryable: true } failure
                    && (Settings.IsUndeclared(failure) || LastFallback() <= call.Entry.CompletedAfter)
                )
            ),
        ]);

        int LastFallback() =>
            Step.History.InScope(Key).LastOrDefault(state => state.Request is { IsAct: true } or { Kind: RequestKind.Model })?.Number ?? 0;
    }

    /// <summary>Removes these failures from the history, with the cancellations that they may have caused. The caller holds the lock.</summary>
    public void Retry(List<PendingCall> causes)
    {
        var since = causes.Select(call => call.Entry.CompletedAfter).DefaultIfEmpty(Step.History.LastNumber).Min();
        var cancelled = failed.Values.Where(call =>
            call is { Error: OperationCanceledException, HasReaction: false } && call.Entry.CompletedAfter >= since
        );
        int[] retried = [.. causes.Union(cancelled).Select(call => call.Request.Number)];
        if (retried.Length > 0)
        {
            Step.Append(new Amendment(AmendmentKind.Retry, retried));
            var later = Step
                .History.InScope(Key)
                .Where(state => state.Number > since && !state.IsWithdrawn && !(state.IsExcused && Replay.Matcher.IsUnmatched(state)))
                .ToList();
            Step.Append(new Amendment(AmendmentKind.FollowsRetry, [.. later.Select(state => state.Number)]));
            if (
                causes is [{ Request.Kind: RequestKind.Model, Error: OperationCanceledException }]
                && later is [_, ..]
                && later.TrueForAll(state => state.Request.Kind is RequestKind.Read or RequestKind.Effect or RequestKind.Model)
            )
            {
                // A client's timer has cancelled the call. It would fire again while the replay waited for the clean-up.
                int[] cleanUp = [.. later.Select(state => state.Number)];
                Step.Append(new Amendment(AmendmentKind.Unordered, cleanUp));
                Step.Append(new Amendment(AmendmentKind.Excused, cleanUp));
            }

            Array.ForEach(retried, number => failed.Remove(number));
        }
    }

    /// <summary>
    /// Reports the failures that an act follows. A backoff counts only if the code has reacted to it, because a parallel branch or a framework's next tool call
    /// is no fallback. The caller holds the lock.
    /// </summary>
    private void NoteFallback(PendingCall act)
    {
        if (!act.Request.IsAct || withoutFallback.Count == 0)
        {
            return;
        }

        var followed = withoutFallback
            .Where(call => call.Request.Key != act.Request.Key)
            .Where(call =>
                call is { Error: not EffectFailure { Retryable: true } } or { HasReaction: true, Request.BranchOfToolCall: null }
            )
            .ToHashSet();
        withoutFallback.RemoveAll(call => call.HasFallback = followed.Contains(call));
        foreach (var failure in followed.Select(call => call.Error).OfType<EffectFailure>())
        {
            Settings.FellBack?.Invoke(failure, !act.IsKnown);
        }
    }

    private async Task<T> ExecuteAsync<T>(Func<Task<T>> code)
    {
        Flow.Current = new Flow(this);
        try
        {
            return await code();
        }
        catch (Exception error)
        {
            thrown = error;
            throw;
        }
        finally
        {
            lock (Step.Gate)
            {
                // A failure that is retried is no act, so it need not wait for the replay.
                (hasReturned, isClosed) = (true, thrown is not null && (Caller is not null || Settings.Replay.IsTransient(thrown)));
            }
        }
    }

    private void ReleaseWaits()
    {
        foreach (var call in open.Where(call => call.State == CallState.Waiting))
        {
            if (Stop.IsCancellationRequested || (isClosed && IsAbandoned(call)))
            {
                Release(call, new OperationCanceledException(Stop));
            }
            else if (Settings.Suspension.IsRaised && !KeepsInMemory(call.Waiting!.Wait))
            {
                Release(call);
            }
        }
    }

    /// <summary>Whether a wait ends with the code. An effect's backoff does not, but nothing needs a read that has lost a race.</summary>
    private static bool IsAbandoned(PendingCall call) =>
        call is { Waiting.Wait.IsAwaited: true } or { Waiting.Wait: Wait.Timed, Request.Kind: RequestKind.Read or RequestKind.Model };

    private void RefuseReservation(PendingCall call, Func<Exception> refusal)
    {
        if (call.Reservation is { } reservation)
        {
            SetState(call, CallState.Running);
            call.Reservation = null;
            reservation.SetException(refusal());
        }
    }

    /// <summary>Ends the calls that are not in flight, and records nothing. A replay delivers their outcomes as new events.</summary>
    private Action? Unwind()
    {
        foreach (var call in open)
        {
            RefuseReservation(call, Refusal);
        }

        var ended = open.Where(call => call.State is CallState.Queued or CallState.Ready).ToList();
        if (ended.Count == 0)
        {
            if (open.Count == 0 && hasReturned)
            {
                drained.TrySetResult();
            }

            return null;
        }

        open.ExceptWith(ended);
        // An agent that is asked to stop still gets the result of a call that was in flight, and may complete with it.
        var refused = ended.FindAll(call => (IsSuspended && !Replay.DeliversAfterSuspension(call)) || call.State == CallState.Queued);
        var refusal = refused.Count == 0 ? null : Refusal();
        refused.ForEach(call => call.Error = refusal);
        return () => ended.ForEach(call => RunInline(call, call.Deliver));
    }
}
