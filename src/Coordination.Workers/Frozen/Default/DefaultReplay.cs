namespace Coordination.Workers;

/// <summary>
/// The replay of an agent without <see cref="AgentOptions.StrictReplay"/>. A step whose replay differs goes on, unless there is evidence that the difference is harmful.
/// Released programs depend on this behaviour, so it is frozen.
/// </summary>
internal class DefaultReplay(EffectSession session) : ReplayPolicy(session)
{
    private static readonly TimeSpan OtherBranchesDelay = TimeSpan.FromMilliseconds(300);

    /// <summary>The hash under which the history has each text that this execution has asked. The scheduler's lock guards it.</summary>
    private readonly Dictionary<(string Id, string? Hash), string?> asked = [];

    public override bool HoldPausesLimits => false;

    public override bool IsStrict => false;

    public override bool RefusesLossyResults => false;

    public override bool RefusesLossyOutput => false;

    public override ScopeReplay ReplayOf(StepScheduler step, string? scope) => new DefaultScopeReplay(step, scope, new(step, scope));

    public override ICheckpointStore OpenCheckpoints() => new DefaultCheckpoints(Session);

    public override HashSet<string>? GuardedEffects() => LeftOutEffects();

    /// <summary>An equal question shares the earlier answer, and so does one whose text has changed for no known reason.</summary>
    public override Request BlockingQuestion(Request request)
    {
        var scheduler = Session.Scheduler;
        var (flow, scope) = (scheduler.Current, scheduler.Current.Scope);
        if (Reworded() is { LagMs: > 0 and var lag })
        {
            // A parallel branch may be about to ask the recorded question.
            scope.Threads.Block(PauseAsync(OtherBranchesDelay + TimeSpan.FromMilliseconds(Math.Min(lag * 2, 10_000))));
        }

        lock (scheduler.Gate)
        {
            var hash = request.Hash;
            if (!asked.TryGetValue((request.Name, hash), out var recordedHash) && Reworded() is { } recorded)
            {
                scheduler.Settings.ReportDivergence($"The text of the question '{recorded.Key}' has changed, and it was not asked again.");
                recordedHash = recorded.Hash;
            }

            hash = asked[(request.Name, hash)] = recordedHash ?? hash;
            var equal = scheduler
                .History.Named(RequestKind.Question, request.Name)
                .FirstOrDefault(one => one.Request.Hash == hash && !one.IsWithdrawn);
            return request with { Hash = hash, Key = equal?.Request.Key };
        }

        Request? Reworded()
        {
            lock (scheduler.Gate)
            {
                return ((DefaultScopeReplay)scope.Replay).Reworded(scope.InFlow(flow, request))?.Request;
            }
        }

        async Task<bool> PauseAsync(TimeSpan delay)
        {
            await Task.Delay(delay, scheduler.Settings.Time);
            return true;
        }
    }
}
