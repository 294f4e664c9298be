namespace Coordination.Workers;

/// <summary>
/// Suspends a step whose calls all wait, with the set of their waits. Work outside the context is invisible, so the step may not have been idle. The call that
/// such work makes later resumes the step. The scheduler's lock guards this class.
/// </summary>
internal sealed class IdleWatch(StepScheduler step)
{
    /// <summary>Nothing wakes a step with an open question, so it checks at these intervals for the messages and child runs that it also waits for.</summary>
    private static readonly (TimeSpan First, TimeSpan Longest) PollInterval = (TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5));

    private static readonly TimeSpan MaxUnwinding = TimeSpan.FromSeconds(5);
    private static readonly (TimeSpan InCall, TimeSpan Blocking) MaxQuestionDelay = (
        TimeSpan.FromMilliseconds(500),
        TimeSpan.FromSeconds(3)
    );

    private (PendingCall Call, TimeSpan Due)? urgent;
    private TimeSpan? checkAt;
    private TimeSpan? idleSince;
    private InputRequiredException? question;

    public TimeSpan QuietTime { get; set; } = QuietTimes.Shortest;

    /// <summary>The waits with which it has suspended the step.</summary>
    public IReadOnlyList<Wait> Waits { get; private set; } = [];

    private SchedulerSettings Settings => step.Settings;

    public void Check()
    {
        List<(ScopeScheduler Scope, PendingCall Call)> waiting = [];
        if (Settings.Suspension.IsRaised || step.Root.IsKept)
        {
            return;
        }

        if (!IsIdle(step.Root, waiting))
        {
            CheckUrgentQuestion();
            return;
        }

        var activeAt = step.Scopes.Max(scope => scope.ActiveAt);
        var timed = waiting
            .Where(one => one.Call.Waiting!.Wait is { IsAwaited: true, EndsAt: not null })
            .OrderBy(one => one.Call.Waiting!.Wait.EndsAt);
        var skipped = Settings.Replay.SkipTo is null ? default : timed.FirstOrDefault();
        var due = waiting
            .Select(one => skipped.Call is null ? one.Call.Waiting!.InPlaceUntil : TimeSpan.Zero)
            .Append(activeAt + (Settings.Now() > Settings.WaitEndsAt ? QuietTimes.Shortest : QuietTime))
            .Max();
        if (due > step.Elapsed)
        {
            _ = CheckAgainAsync(due);
        }
        else if (skipped is ({ } scope, { } earliest))
        {
            Settings.Replay.SkipTo!(earliest.Waiting!.Wait.EndsAt!.Value);
            scope.Release(earliest);
        }
        else if (!waiting.Exists(one => one.Scope.KeepsInMemory(one.Call.Waiting!.Wait)))
        {
            idleSince = activeAt;
            Suspend([.. WaitsOf([.. waiting.Select(one => one.Call)]), .. Backoffs()]);
        }
    }

    /// <summary>Notes a question that has begun to wait. Inside a call, that call's timeout is running.</summary>
    public void Asking(PendingCall call)
    {
        if (call.Request.Scope is not null || call.IsBlocking)
        {
            urgent = (call, step.Elapsed + (call.Request.Scope is null ? MaxQuestionDelay.Blocking : MaxQuestionDelay.InCall));
        }
    }

    /// <summary>Notes a call that reached the execution after it was suspended as idle.</summary>
    public void LateCall()
    {
        if (idleSince is { } since && Settings.Replay.LateCall(step.History.Progress, step.Elapsed - since))
        {
            question?.ResumeAfter = TimeSpan.Zero;
        }

        idleSince = null;
    }

    /// <summary>Ends a suspended execution whose code does not return, as when one branch awaits a channel that another no longer reads.</summary>
    public async Task LimitUnwindingAsync()
    {
        while (!await DrainsInTimeAsync())
        {
            lock (step.Gate)
            {
                if (step.Root.Open.Count == 0)
                {
                    // The branch may also be doing long work outside the context.
                    LateCall();
                    Settings.Suspension.Abandon();
                    return;
                }
            }
        }

        async Task<bool> DrainsInTimeAsync()
        {
            await step
                .Root.Drained.WaitAsync(MaxUnwinding, Settings.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            return step.Root.Drained.IsCompleted;
        }
    }

    /// <summary>
    /// Some questions cannot wait until the step is idle, because a call in flight may need the thread that they block or a lock that they hold. The step resumes
    /// later for the branches that this interrupts.
    /// </summary>
    private void CheckUrgentQuestion()
    {
        if (urgent is not ({ State: CallState.Waiting }, var due))
        {
            return;
        }

        if (due > step.Elapsed)
        {
            _ = CheckAgainAsync(due);
            return;
        }

        var calls = step.Scopes.SelectMany(scope => scope.Open).Where(call => call.State == CallState.Waiting);
        Suspend([.. WaitsOf([.. calls]), .. Backoffs()], isIdle: false);
    }

    /// <summary>Nobody is shown a question that has lost a race while the code waits for something else.</summary>
    private static IEnumerable<Wait> WaitsOf(List<PendingCall> calls)
    {
        var awaited = calls.FindAll(call => call.Request.Kind != RequestKind.Question || !RaceLosers.HasLost(call));
        return (awaited.Exists(call => !call.IsTimeLimit) ? awaited : calls)
            .OrderBy(call => call.Request.Number)
            .Select(call => call.Waiting!.Wait);
    }

    private bool IsIdle(ScopeScheduler scope, List<(ScopeScheduler, PendingCall)> waiting)
    {
        if (scope.IsBusy || scope.Open.Count == 0 || (scope.Open.All(call => call.IsTimeLimit) && scope.UnhandledBackoffs.Count == 0))
        {
            return false;
        }

        foreach (var call in scope.Open.Where(call => !(call is { IsTimeLimit: true, AwaitsCancellation: true } && scope.Replay.IsOver)))
        {
            if (call.State == CallState.Waiting && !(call.Request.IsWait && call.Token.IsCancellationRequested))
            {
                waiting.Add((scope, call));
            }
            else if (step.BodyOf(call) is not { } body || !IsIdle(body, waiting))
            {
                return false;
            }
        }

        return true;
    }

    private IEnumerable<Wait> Backoffs()
    {
        foreach (var scope in step.Scopes)
        {
            if (scope.UnhandledBackoffs is [_, ..] calls)
            {
                scope.Retry(calls);
                var first = calls.Select(call => (EffectFailure)call.Error!).MinBy(failure => failure.RetryAfter)!;
                yield return new Wait.Backoff(Settings.Now() + first.RetryAfter!.Value, first.Message);
            }
        }
    }

    private void Suspend(List<Wait> waits, bool isIdle = true)
    {
        Waits = waits;
        var signals = SignalsOf(waits, isIdle);
        if (!(isIdle && step.Root.TryKeep(signals)))
        {
            Settings.Suspension.RaiseAll(signals);
        }
    }

    private Exception[] SignalsOf(List<Wait> waits, bool isIdle)
    {
        if (waits.OfType<Wait.Answer>().MaxBy(wait => wait.Rank) is not { Question: var asked })
        {
            // The first signal names what wakes the step, and only a stop or a budget needs that.
            return [.. waits.OrderBy(wait => (wait.Key is null, wait.IsAwaited)).Select(wait => new SuspendSignal(wait))];
        }

        var poll = Backoff.After(Math.Min(Settings.Command.Attempt - 1, 30), PollInterval.First, PollInterval.Longest);
        var ends = waits
            .Select(wait => wait.EndsAt - Settings.Now())
            .Append(!isIdle || waits.Exists(wait => wait is not (Wait.Timed or Wait.Answer)) ? poll : null);
        (question, asked.ResumeAfter) = (asked, ends.Min());
        return [asked];
    }

    private async Task CheckAgainAsync(TimeSpan due)
    {
        if (checkAt <= due)
        {
            return;
        }

        checkAt = due;
        // Short delays keep a long WaitInPlace from holding a finished execution in memory.
        var delay = TimeSpan.FromMilliseconds(Math.Clamp((due - step.Elapsed).TotalMilliseconds + 1, 1, 1_000));
        await Task.Delay(delay, Settings.Time).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (step.Gate)
        {
            checkAt = null;
            Check();
        }
    }
}
