namespace Coordination.Workers;

/// <summary>A suspended execution that stays in memory until its step has ended.</summary>
internal sealed class KeptExecution
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly Task<StepResult?> end;
    private readonly string interruption;
    private readonly int lastRequest;
    private string? obstacle;

    public KeptExecution(EffectSession session, Task<StepResult?> end)
    {
        (Session, this.end) = (session, end);
        lock (Scheduler.Gate)
        {
            var first = Scheduler.Root.Open.OrderBy(call => (call.IsTimeLimit, call.Request.Number)).FirstOrDefault()?.Request;
            interruption = first is null ? "a wait" : Nondeterminism.Describe(first with { Arguments = null });
            lastRequest = Scheduler.History.LastNumber;
        }

        // Nothing else observes the signal with which a released execution ends.
        _ = end.ContinueWith(ended => ended.Exception, TaskScheduler.Default);
    }

    public EffectSession Session { get; }

    /// <summary>Whether it has neither continued nor unwound.</summary>
    public bool IsWaiting => Scheduler.Root.IsKept;

    private StepScheduler Scheduler => Session.Scheduler;

    public bool Belongs(EffectSession ofStep) =>
        (Session.RunId, Session.Settings.Command.StepId, false)
        == (ofStep.RunId, ofStep.Settings.Command.StepId, ofStep.Settings.Command.Compensating);

    /// <summary>Unwinds the execution if it is still waiting.</summary>
    /// <param name="why">Why its check is skipped, if its step may still complete.</param>
    public void Release(string? why = null)
    {
        lock (Scheduler.Gate)
        {
            obstacle ??= IsWaiting ? why : null;
            Scheduler.Root.StopKeeping();
        }
    }

    public async Task<Verdict> ContinueAsync(ResumedStep resumed)
    {
        var verdict = new Verdict(interruption, Scheduler.CalledFunctions);
        if (
            Session
                .LaterEntries(resumed.Records)
                .Any(entry => entry is Amendment { Kind: AmendmentKind.Retry } retry && retry.Requests.Min() <= lastRequest)
        )
        {
            // A later attempt has made a call again whose failure this execution has seen, so the step has left its path.
            return verdict;
        }

        if (Session.Settings.Stop.IsCancellationRequested)
        {
            // The token has unwound the code, so its end says nothing about the step.
            return verdict with { Obstacle = "its attempt was stopped while the step was being suspended" };
        }

        if (!await Session.ContinueAsync(resumed.Completed, resumed.Records))
        {
            return verdict with { Obstacle = obstacle ?? "that execution was still working outside its context" };
        }

        using var decided = CancellationTokenSource.CreateLinkedTokenSource(resumed.Completed.Settings.Stop);
        var limit = Task.Delay(Limit, TimeProvider.System, decided.Token);
        var hasTimedOut = await Task.WhenAny(end, Session.Suspension.Ignored, limit) == limit;
        await decided.CancelAsync();
        if (hasTimedOut)
        {
            Session.Suspension.RaiseAll([Session.ReplayNow("The check has ended.")]);
            return verdict with { HasTimedOut = true, Obstacle = $"that execution did not end within {Limit.TotalSeconds} seconds" };
        }

        if (resumed.Completed.Settings.Stop.IsCancellationRequested)
        {
            // The journal of a stopped attempt may be incomplete or unreadable.
            return verdict with { Obstacle = "the attempt that completed the step was stopped" };
        }

        var error = Session.Suspension.Signal ?? end.Exception?.InnerException;
        if (Session.Suspension.Signal is null && error is not null && Scheduler.Settings.Replay.IsTransient(error))
        {
            // Its run would retry the step, so code that fails in its first attempt does not differ.
            return verdict;
        }

        return verdict with
        {
            Difference = resumed.DifferenceFrom(Session, end.IsCompletedSuccessfully ? await end : null, error),
        };
    }

    /// <param name="Interruption">The call at which the execution was suspended.</param>
    /// <param name="Functions">The tools whose functions it has called.</param>
    internal sealed record Verdict(string Interruption, IReadOnlyList<string> Functions)
    {
        public string? Difference { get; init; }

        /// <summary>Why the execution was not compared.</summary>
        public string? Obstacle { get; init; }
        public bool HasTimedOut { get; init; }
    }
}
