using System.Text.Json;

namespace Coordination.Workers;

/// <summary>
/// Keeps a step from acting on a guess about a child run. A child run is unsettled until the agent accepts its acts, if
/// 1. it has failed or a time limit around it has passed, and one of its acts stands or has an unknown outcome;
/// 2. it has lost a race or the code has stopped waiting for it, and the code has not seen its end.
/// The history has those acts and the acceptance, so neither a checkpoint nor a skipped function loses them.
/// </summary>
internal sealed class UnsettledChildren(EffectSession session)
{
    private const string AcceptanceName = "AcceptStandingActs";
    private const int MaxNamed = 10;

    private readonly SmallDictionary<string, bool> votes = new(StringComparer.Ordinal);

    /// <summary>Whether this execution has requested a child run.</summary>
    private volatile bool hasCalled;

    /// <summary>How the agent's language spells <see cref="AgentContext.AcceptStandingActs"/>.</summary>
    public string NameOfAcceptance { get; set; } = "context.AcceptStandingActs";

    private StepHistory History => session.Scheduler.History;

    /// <summary>Returns the <see cref="Completion.Value"/> of a child run that has left these acts.</summary>
    public static string Write(IReadOnlyList<string> acts) => JsonSerializer.Serialize(acts);

    public static string[] Read(string? value) => value is null ? [] : JsonSerializer.Deserialize<string[]>(value)!;

    /// <summary>Notes the request for a child run. A vote has no acts.</summary>
    public void Calling(string name, bool isVote)
    {
        hasCalled = true;
        if (isVote)
        {
            votes[name] = true;
        }
    }

    public void Accept(string name)
    {
        if (session.Policy.HasHistory)
        {
            session.Scheduler.Take(new Request(RequestKind.Value, AcceptanceName, Digest.Of(name)));
        }
    }

    /// <summary>Adds the check to an act that the flow is about to request. The order of the history decides it, so every replay agrees.</summary>
    public Func<PendingCall, Task<T>> Guarded<T>(Flow flow, Func<PendingCall, Task<T>> act)
    {
        if (!session.Policy.HasHistory || session.Settings.Offline is not null)
        {
            return act;
        }

        List<string> losers;
        lock (session.Scheduler.Gate)
        {
            if (!hasCalled && History.DoubtfulChildren.Count == 0)
            {
                return act;
            }

            losers = [.. session.Scheduler.Scopes.SelectMany(scope => scope.Open).Where(IsLoser).Select(call => call.Request.Name)];
        }

        var isOverdue = flow.TimeLimit.IsCancellationRequested;
        return call =>
        {
            if (call.Recorded is not { Threw: false } && ProblemOf(call.Request, losers, isOverdue) is { } problem)
            {
                if (session.Defaults.GuardsChildRuns)
                {
                    throw session.Suspension.Raise(new PermanentFailure($"The step has stopped before '{call.Request.Name}'. {problem}"));
                }

                session.Warn($"The step goes on acting. {problem}");
            }

            return act(call);
        };
    }

    private bool IsLoser(PendingCall call) =>
        call.Request is { Kind: RequestKind.ChildRun, CancelsChild: false }
        && !votes.ContainsKey(call.Request.Name)
        && (call.CallerToken.IsCancellationRequested || RaceLosers.HasLost(call));

    private string? ProblemOf(Request act, List<string> losers, bool isOverdue)
    {
        lock (session.Scheduler.Gate)
        {
            var accepted = History
                .Named(RequestKind.Value, AcceptanceName)
                .Where(state => !state.IsWithdrawn)
                .Select(state => state.Request.Hash)
                .ToHashSet(StringComparer.Ordinal);
            return (
                from name in History.DoubtfulChildren.Union(losers, StringComparer.Ordinal)
                // The code may wait for the same child run again.
                where !(act.Kind == RequestKind.ChildRun && act.Name == name) && !accepted.Contains(Digest.Of(name))
                let state = StateOf(name, act, losers.Contains(name), isOverdue)
                where state is not null
                select $"The child run '{name}' {state}. If the step may act nevertheless, call {NameOfAcceptance}(\"{name}\") first."
            ).FirstOrDefault();
        }
    }

    /// <summary>Describes an unsettled child run as the code knew it when it requested the act; null for any other.</summary>
    private string? StateOf(string name, Request act, bool hasLost, bool isOverdue)
    {
        var requests = History.Named(RequestKind.ChildRun, name).Where(state => !state.IsWithdrawn && state.Number < act.Number).ToList();
        var seen = requests.FindAll(state => state.Completion is not null && state.FirstCompletedAfter < act.Number);
        if (seen.Where(IsInterrupted).Select(state => Read(state.Completion!.Value)).LastOrDefault(one => one.Length > 0) is { } acts)
        {
            return $"has left acts that stand or may stand: {string.Join("; ", acts.Take(MaxNamed))}";
        }

        if (seen is [.., { Completion.IsUnseen: true }])
        {
            return "has lost a race, and has completed while the code did not await it";
        }

        var hasEnded = seen.Exists(state => state.Completion is { CancelledAfterMs: null } or { Value: not null });
        // The branch of a time limit waits for the end, and the other branches go on meanwhile.
        var isAwaited = !isOverdue && requests.Except(seen).Any(state => state.Request.CancelsChild);
        return (hasLost || seen.Count > 0) && !hasEnded && !isAwaited
            ? "still runs and may act, although the code no longer waits for it. Await it, or put it under a time limit, which cancels it"
            : null;

        bool IsInterrupted(RequestState state) =>
            state.Request.CancelsChild
            || state.Completion!.Threw
            || state.Limits.Exists(limit => limit.Completion is { Threw: false } && limit.FirstCompletedAfter < act.Number);
    }
}
