using System.Collections.Concurrent;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Coordination.Sagas.Runs;
using Coordination.Sagas.Tests.Runs;
using Coordination.Testing;
using MassTransit;

namespace Coordination.Sagas.Tests.Hosting;

public abstract partial class HostedRuns
{
    [Fact]
    public async Task A_state_observer_sees_every_change_of_a_run()
    {
        await using var host = await StartAsync();
        var observer = new StateChanges();
        using var connection = host.Machine.ConnectStateObserver(observer);
        host.Agent.Answer = step => step.StepId == "a" ? ScriptedAgent.Done(step) : null;
        var run = await host.SubmitAsync(Plans.Of(Plans.Undoable("a"), Plans.Step("b", "a")));
        await Eventually.Until(() => host.Agent.Orders.Count == 2, MaxWait, "the second command", TestContext.Current.CancellationToken);

        await host.SendAsync(run, new CancelRun { RunId = run, RequestedBy = "ana" });
        await host.UntilAsync(run, "cancelling");
        await host.SendAsync(run, ScriptedAgent.Failed(host.Agent.Orders.Last().Step));
        await host.UntilAsync(run, "cancelled");

        observer
            .Seen.Distinct()
            .ShouldBe([">Initial", "Initial>Running", "Running>Cancelling", "Cancelling>Compensating", "Compensating>Cancelled"]);
    }

    [Fact]
    public async Task An_undeclared_transition_is_committed_observed_and_logged_as_an_error()
    {
        await using var host = await StartAsync();
        var observer = new StateChanges();
        using var connection = host.Machine.ConnectStateObserver(observer);
        host.Agent.Answer = _ => null;
        var run = await host.SubmitAsync(Plans.Of(Plans.Step("a")));
        await Eventually.Until(() => !host.Agent.Orders.IsEmpty, MaxWait, "the command", TestContext.Current.CancellationToken);
        // The rules complete a run that has this status but no cancellation.
        await host.Units.ExecuteAsync(
            new Statement($"UPDATE {host.Units.Dialect.Table("run")} SET status = 'Cancelling', version = version + 1"),
            TestContext.Current.CancellationToken
        );

        await host.SendAsync(run, ScriptedAgent.Done(host.Agent.Orders.Single().Step));
        await host.UntilAsync(run, "completed");

        observer.Seen.Last().ShouldBe("Cancelling>Completed");
        host.Logs.UndeclaredTransitions.Distinct()
            .ShouldHaveSingleItem()
            .ShouldStartWith($"Error: RunSaga {run} went from Cancelling to Completed on StepCompleted");
        host.Logs.UndeclaredTransitions.Clear();
    }

    private sealed class StateChanges : IStateObserver<RunSaga>
    {
        public ConcurrentQueue<string> Seen { get; } = new();

        public Task StateChanged(BehaviorContext<RunSaga> context, State currentState, State? previousState)
        {
            Seen.Enqueue($"{previousState?.Name}>{currentState.Name}");
            return Task.CompletedTask;
        }
    }
}
