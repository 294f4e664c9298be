using Coordination.Contracts.V1;

namespace Coordination.Workers;

// What a child run leaves if it fails, or if a time limit cancels it.
public abstract partial class AgentContext
{
    /// <summary>The plans of the child runs that were requested under a time limit, by name.</summary>
    private readonly SmallDictionary<string, RunPlan> limitedChildren = new(StringComparer.Ordinal);

    /// <summary>
    /// Lets the step act, whatever a child run has left or still does. Under the defaults 0.7, a step otherwise fails before its next act if a child run
    /// has failed or passed a time limit with an act that stands or is in doubt, or if it has lost a race and still runs.
    /// </summary>
    /// <remarks>The <see cref="RunInfo.StandingActs"/> of a <see cref="RunFailure"/> name those acts. Accepting them undoes nothing.</remarks>
    /// <param name="name">The name that the step has given the child run.</param>
    public void AcceptStandingActs(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        SessionIfAny?.Children.Accept(name);
    }

    /// <summary>Cancels the child runs whose time limit has passed, and waits durably for their ends.</summary>
    internal Task CancelChildrenAsync(IEnumerable<string> names, CancellationToken cancellationToken)
    {
        List<Task> ends = [];
        foreach (var name in names)
        {
            var plan =
                limitedChildren.GetValueOrDefault(name)
                ?? throw new ArgumentException($"No child run '{Text.Bounded(name, 100)}' has a time limit.", nameof(names));
            var request = new Request(RequestKind.ChildRun, name, Request.CancellationHash);
            ends.Add(Session.ScheduleAsync(request, allocate: null, call => CancelChildAsync(call, plan), cancellationToken));
        }

        return Task.WhenAll(ends);
    }

    private async Task<IReadOnlyList<string>> CancelChildAsync(PendingCall call, RunPlan plan)
    {
        if (call.Recorded is not null || Calls is not { } calls)
        {
            return [];
        }

        var end = await Session.SuspendableAsync(() => calls.CancelAsync(call.Request.Name, plan, Session.Scheduler, call.Token));
        call.At = end.EndedAt;
        Session.NoteTurnChildRun(call.Request.Name, plan, end);
        return await StandingActsAsync(call, end);
    }

    /// <summary>The history keeps the acts, because an operator can change the account later, and a replay must get the same failure.</summary>
    private async Task<IReadOnlyList<string>> StandingActsAsync(PendingCall call, RunInfo end)
    {
        if (call.Recorded is { } recorded)
        {
            return UnsettledChildren.Read(recorded.Value);
        }

        var acts = Calls is { } calls ? await Session.SuspendableAsync(() => calls.StandingActsAsync(end)) : end.StandingActs;
        call.Value = acts.Count > 0 ? UnsettledChildren.Write(acts) : null;
        return acts;
    }
}
