using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.EndToEnd.Tests.CommonDay;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.Trees;

/// <summary>
/// Two transactions that must not miss each other are open at the same moment: neither sees what the other has written. They are committed in the one order and in the other. On
/// SQLite there is one writer, and none of this can happen.
/// </summary>
[Trait("needs", "servers"), Trait("tier", "wide")]
public sealed class Transactions_that_meet
{
    public sealed record Job(string Name);

    /// <summary>Between the test and its agents.</summary>
    private sealed class Signals
    {
        public TaskCompletionSource Call { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Caller(Signals signals) : IAgent<Job, Job>
    {
        public async Task<Job> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken)
        {
            await signals.Call.Task.WaitAsync(cancellationToken);
            await context.CallAsync("below", One("called"), cancellationToken);
            return job;
        }
    }

    private sealed class Called(Signals signals) : IAgent<Job, Job>
    {
        public async Task<Job> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken)
        {
            await signals.End.Task.WaitAsync(cancellationToken);
            return job;
        }
    }

    private sealed class Payer(Signals signals) : IAgent<Job, Job>
    {
        public Task<Job> ExecuteAsync(Job job, AgentContext context, CancellationToken cancellationToken) =>
            context.Effect(
                new EffectTool("pay", EffectClass.Keyed),
                job,
                async (_, _) =>
                {
                    signals.Call.TrySetResult();
                    await signals.End.Task;
                    return job;
                }
            );
    }

    private static RunPlan One(string agent) => Plan.Named(agent).Step("one", agent, new Job(agent)).Build();

    /// <summary>Caller and called are two processes: a held commit of the one holds up nothing of the other.</summary>
    private static async Task<(Fleet Fleet, Signals Signals)> FleetAsync(TimeSpan waitInPlace = default)
    {
        var (fleet, signals) = (await Fleet.StartAsync(TestContext.Current.CancellationToken), new Signals());
        await fleet.WorkAsync(
            services => services.AddSingleton(signals).AddAgent<Caller>("caller", agent => agent.WaitInPlace = waitInPlace),
            "caller"
        );
        await fleet.WorkAsync(services => services.AddSingleton(signals).AddAgent<Called>("called"), "called");
        return (fleet, signals);
    }

    [Theory, Trait("req", "BKP-06")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_call_that_is_admitted_while_a_stop_is_set_is_on_the_list_of_the_stop(bool stopFirst)
    {
        var ct = TestContext.Current.CancellationToken;
        var signals = new Signals();
        await using var fleet = await Fleet.StartAsync(ct);
        await fleet.WorkAsync(services => services.AddSingleton(signals).AddAgent<Payer>("payer"), "payer");
        await using var admitting = await HeldCommits.OfAsync(fleet.Units, "effect_journal", "NEW.kind = 'intent'");
        await using var stopping = await HeldCommits.OfAsync(fleet.Units, "fleet_stop", "TRUE");
        var run = await fleet.SubmitAsync(One("payer"));
        await admitting.ArrivesAsync();
        var stop = new StopClient(fleet.Units, TimeProvider.System).StopAsync(StopTarget.Everything, "ann", cancellationToken: ct);
        await stopping.ArrivesAsync();

        await (stopFirst ? stopping : admitting).LetGoAsync();
        if (stopFirst)
        {
            // The stop is in force, and is not answered while a call may still be admitted.
            await HeldCommits.MeetAsync(fleet.Units);
            stop.IsCompleted.ShouldBeFalse();
            signals.Call.Task.IsCompleted.ShouldBeFalse();
        }
        else
        {
            await signals.Call.Task.WaitAsync(Fleet.Soon, ct);
        }
        await (stopFirst ? admitting : stopping).LetGoAsync();

        (await stop).Calls.Select(call => (call.RunId, call.Tool)).ShouldBe([(run, "pay@1")]);
        signals.End.SetResult();
        (await fleet.Runs.WaitAsync(run, Fleet.Soon, ct)).Status.ShouldBe("completed");
    }

    [Theory, Trait("req", "BKP-06")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_run_that_is_called_while_its_caller_is_cancelled_does_not_outlive_it(bool cancelFirst)
    {
        var (fleet, signals) = await FleetAsync();
        await using var _ = fleet;
        await using var held = cancelFirst
            ? await HeldCommits.OfAsync(fleet.Units, "run", "NEW.status IN ('Cancelling', 'Cancelled')")
            : await HeldCommits.OfAsync(fleet.Units, "run_child", "TRUE");
        var top = await fleet.SubmitAsync(One("caller"));
        await fleet.UntilAsync(1, "step_claim", $"run_id = '{top}' AND owner IS NOT NULL");
        Task CancelAsync() => fleet.Runs.CancelAsync(top, "ann");

        if (cancelFirst)
            await CancelAsync();
        else
            signals.Call.SetResult();
        await held.ArrivesAsync();
        if (cancelFirst)
            signals.Call.SetResult();
        else
            await CancelAsync();
        await HeldCommits.MeetAsync(fleet.Units);
        await held.LetGoAsync();

        (await fleet.Runs.WaitAsync(top, Fleet.Soon)).Status.ShouldBe("cancelled");
        // It is refused, or it began and is stopped.
        await fleet.UntilAsync(cancelFirst ? 1 : 0, "run_rejection", $"reason = '{ReasonCode.Cancelled}'");
        await fleet.UntilAsync(cancelFirst ? 0 : 1, "coord_v1_children", $"parent_run_id = '{top}' AND status = 'cancelled'");
        (await fleet.CountAsync("coord_v1_runs", "status NOT IN ('cancelled', 'rejected')")).ShouldBe(0);
    }

    [Theory, Trait("req", "BKP-05")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_step_that_lies_down_while_the_run_that_it_waits_for_ends_goes_on(bool endFirst)
    {
        // In its place it waits until the end of the other is under way, which nobody sees. That takes longer on a busy machine.
        int[] secondsInPlace = endFirst ? [3, 20] : [0];
        foreach (var seconds in secondsInPlace)
        {
            if (await LiesDownBesideAnEndAsync(endFirst, TimeSpan.FromSeconds(seconds)))
                return;
        }
        Assert.Fail("The step lay down before the end of the other was under way.");
    }

    /// <summary>False where the two cannot meet any more, because the step lay down too early.</summary>
    private static async Task<bool> LiesDownBesideAnEndAsync(bool endFirst, TimeSpan waitInPlace)
    {
        var (fleet, signals) = await FleetAsync(waitInPlace);
        await using var _ = fleet;
        await using var held = endFirst
            ? await HeldCommits.OfAsync(fleet.Units, "run", "NEW.ended_at IS NOT NULL AND NEW.parent_call IS NOT NULL")
            : await HeldCommits.OfAsync(fleet.Units, "step_claim", "NEW.owner IS NULL AND NEW.state = 'open'");
        if (endFirst)
            signals.End.SetResult();
        signals.Call.SetResult();
        var top = await fleet.SubmitAsync(One("caller"));
        await held.ArrivesAsync();
        if (endFirst && await fleet.CountAsync("step_claim", $"run_id = '{top}' AND owner IS NULL") > 0)
            return false;
        signals.End.TrySetResult();
        await HeldCommits.MeetAsync(fleet.Units);
        await held.LetGoAsync();

        // Nobody else would wake it for half an hour.
        (await fleet.Runs.WaitAsync(top, Fleet.Soon)).Status.ShouldBe("completed");
        return true;
    }
}
