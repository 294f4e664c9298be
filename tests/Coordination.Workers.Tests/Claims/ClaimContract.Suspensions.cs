using Coordination.Contracts.V1;

namespace Coordination.Workers.Tests;

// When a suspended step resumes, and when it must not.
public abstract partial class ClaimContract
{
    [Fact, Trait("req", "BKP-06")]
    public async Task A_step_that_rests_when_its_stop_is_over_goes_on_soon()
    {
        var node = await NodeAsync("a");
        var stop = await StoppedAsync(node, "everything");
        node.Script.Execute = (_, _, _) => throw SuspendSignal.ForStop(stop);
        // Its process has not heard of the end.
        await EndStopAsync(node, stop);
        var order = WorkerNode.Order("one");
        await node.DeliverAsync(order);
        await Until(async () => (await node.ClaimAsync(order.RunId)).Owner is null, "the step to rest");
        node.Script.Execute = (_, _, _) => Task.CompletedTask;
        await Until(() => node.Get<ClaimRecovery>().RecoverOnceAsync(node.Agent, Token), "the step to be taken up again");
        await node.AnswerAsync<StepCompleted>(order.RunId);
    }

    [Fact, Trait("req", "BKP-06")]
    public async Task A_step_goes_on_when_the_last_stop_that_held_it_is_over()
    {
        var node = await NodeAsync("a");
        var claims = node.Get<ClaimStore>();
        var (all, own) = (await StoppedAsync(node, "everything"), await StoppedAsync(node, "agent:worker"));
        node.Script.Execute = (_, _, _) => throw SuspendSignal.ForStop(node.Script.Calls.Count == 1 ? all : own);
        var order = WorkerNode.Order("one");
        await node.DeliverAsync(order);
        await Until(async () => (await node.ClaimAsync(order.RunId)).Owner is null, "the step to rest");
        (await claims.WakeAsync(new WakeKey.Stop(null), 10, Token)).ShouldBe(0);

        // Nobody knows yet that the other one holds it, too.
        await EndStopAsync(node, all);
        (await claims.WakeAsync(new WakeKey.Stop(null), 10, Token)).ShouldBe(1);
        await Until(() => node.Get<ClaimRecovery>().RecoverOnceAsync(node.Agent, Token), "the step to be taken up again");
        await Until(async () => await node.ClaimAsync(order.RunId) is { Owner: null, Epoch: 2 }, "the step to rest again");
        (await claims.WakeAsync(new WakeKey.Stop(null), 10, Token)).ShouldBe(0);

        await EndStopAsync(node, own);
        (await claims.WakeAsync(new WakeKey.Stop(null), 10, Token)).ShouldBe(1);
    }

    [Fact]
    public async Task A_step_that_has_waited_for_a_compatible_worker_stays_suspended_afterwards()
    {
        var node = await NodeAsync("a");
        var (order, claims) = (WorkerNode.Order("one"), node.Get<ClaimStore>());
        node.Script.Execute = (_, _, _) => throw new SuspendSignal(new Wait.CompatibleWorker(null, node.Agent.Definition));
        await node.DeliverAsync(order);
        await Until(async () => (await node.ClaimAsync(order.RunId)).Owner is null, "the step to wait for a compatible worker");
        node.Script.Execute = (_, _, _) => throw SuspendSignal.ForChildRun("child");

        await Until(() => node.Get<ClaimRecovery>().RecoverOnceAsync(node.Agent, Token), "the step to be resumed");
        await Until(async () => await node.ClaimAsync(order.RunId) is { Owner: null, Epoch: 2 }, "the step to wait for its child run");

        (await claims.AvailableAsync([node.Agent], Token)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_wake_up_that_comes_before_the_suspension_commits_is_not_lost(bool hasWaitedForWorker)
    {
        var node = await NodeAsync("a");
        var (order, claims) = (WorkerNode.Order("one"), node.Get<ClaimStore>());
        node.Script.Execute = async (_, _, _) =>
        {
            if (hasWaitedForWorker && node.Script.Calls.Count == 1)
                throw new SuspendSignal(new Wait.CompatibleWorker(null, node.Agent.Definition));
            await claims.WakeAsync(new WakeKey.Step(order.RunId, order.StepId), 1, Token);
            throw SuspendSignal.ForChildRun("child");
        };
        await node.DeliverAsync(order);
        if (hasWaitedForWorker)
            await Until(() => node.Get<ClaimRecovery>().RecoverOnceAsync(node.Agent, Token), "the step to be resumed");
        await Until(
            async () => await node.ClaimAsync(order.RunId) is { Owner: null } claim && claim.Epoch == (hasWaitedForWorker ? 2 : 1),
            "the step to be suspended"
        );

        (await claims.AvailableAsync([node.Agent], Token)).ShouldHaveSingleItem();
    }

    private static async Task EndStopAsync(WorkerNode node, FleetStop stop)
    {
        await using var work = node.Get<Persistence.IUnitOfWorkFactory>().Create();
        (await StopStore.EndAsync(work, stop.Id, "ada", Token)).ShouldBeTrue();
        await work.CommitAsync(Token);
    }

    private static async Task<FleetStop> StoppedAsync(WorkerNode node, string place)
    {
        var id = Guid.NewGuid();
        await using (var work = node.Get<Persistence.IUnitOfWorkFactory>().Create())
        {
            await StopStore.AddAsync(work, id, place, runId: null, "ada", note: null, length: null, Token);
            await work.CommitAsync(Token);
        }
        await node.Get<KnownStops>().RefreshAsync(TimeSpan.Zero, Token);
        return node.Get<KnownStops>().Stops.Single(stop => stop.Id == id);
    }
}
