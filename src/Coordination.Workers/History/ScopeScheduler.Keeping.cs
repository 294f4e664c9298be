using System.Runtime.CompilerServices;

namespace Coordination.Workers;

// While replays are checked, a suspended execution is kept instead of unwound, and later continues against the finished history. The caller holds the lock.
internal sealed partial class ScopeScheduler
{
    /// <summary>
    /// Code that has awaited something else for this long may need a lock that a kept execution holds. The first time is shorter than
    /// <see cref="ReplaySettings.MaxWait"/>. It decides only whether a check is skipped.
    /// </summary>
    private static readonly (TimeSpan Agent, TimeSpan Function) BlockedByKeptAfter = (TimeSpan.FromSeconds(1.5), TimeSpan.FromSeconds(10));

    /// <summary>The signals that the code has not got; null unless the execution is kept.</summary>
    private Exception[]? withheld;

    public bool IsKept => withheld is not null;

    /// <summary>Whether the execution was kept, and now only checks the history.</summary>
    public bool IsContinued { get; private set; }

    /// <summary>Has the code's exception, or null for a result, if the code had ended when its replay last stalled.</summary>
    public StrongBox<Exception?>? EndBeforeHold { get; private set; }

    /// <summary>Whether kept executions were unwound for this code. A test then stops suspending it at every call, because each would block the next.</summary>
    public bool WasBlocked { get; private set; }

    /// <summary>Whether another execution has run the code this far.</summary>
    public bool IsReplaying => !Replay.IsOver || IsContinued;

    /// <summary>
    /// Withholds the signals of an idle step. A function that waits must get them, because that is part of its effect's outcome. So must code that has seen
    /// parts of a broken stream, because it has to forget them.
    /// </summary>
    public bool TryKeep(Exception[] signals)
    {
        if (
            Settings.Keep is null
            || IsContinued
            || hasReturned
            || Step.Scopes.Count() > 1
            || open.Any(call => call.HasGivenParts?.Invoke() is true)
        )
        {
            return false;
        }

        withheld = signals;
        Wake();
        return true;
    }

    /// <summary>Gives a kept execution its signals, so that it unwinds.</summary>
    public void StopKeeping()
    {
        if (Interlocked.Exchange(ref withheld, null) is { } signals)
        {
            Settings.Suspension.RaiseAll(signals);
        }
    }

    /// <summary>Queues the open calls again, as those of a replay.</summary>
    /// <param name="later">The requests of the agent's own code that later executions have made.</param>
    public void Continue(List<RequestState> later)
    {
        (withheld, IsContinued) = (null, true);
        var live = open.Where(call => call.Recorded is null).OrderBy(call => call.Request.Number).ToList();
        foreach (var call in live)
        {
            SetState(call, CallState.Queued);
            call.Rewind();
        }

        ready.Clear();
        unstarted.Clear();
        Replay.Extend([.. live.Select(call => call.Entry)], later);
        live.ForEach(call => Admit(call));
        Volatile.Write(ref activeAt, Step.Elapsed.Ticks);
        Wake();
    }

    /// <summary>Ends the timers and polls of the open calls, and delivers nothing. The attempt ends when none of them is running.</summary>
    private Action? Park()
    {
        if (hasReturned)
        {
            StopKeeping();
            return null;
        }

        foreach (var call in open)
        {
            if (call.State == CallState.Waiting)
            {
                Release(call, new OperationCanceledException());
            }
            else
            {
                RefuseReservation(call, () => new OperationCanceledException());
            }
        }

        if (open.All(call => call.State is CallState.Queued or CallState.Ready))
        {
            Settings.Keep!(Suspension.SignalOf(withheld!)!);
        }

        return null;
    }

    /// <summary>Watches code that awaits something other than the context.</summary>
    private Action? AwaitCode()
    {
        if (
            Settings.Blocked is not { } blocked
            || IsUnwinding
            || Caller?.Call?.Request.Kind == RequestKind.Model
            || !Step.Scopes.Contains(this)
        )
        {
            return null;
        }

        if (!IsBusy && Step.Elapsed - ActiveAt > (Caller is null ? BlockedByKeptAfter.Agent : BlockedByKeptAfter.Function))
        {
            Step.Root.WasBlocked |= blocked();
        }

        return Poll();
    }
}
