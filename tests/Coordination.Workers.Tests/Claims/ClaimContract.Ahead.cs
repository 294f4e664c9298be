using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Persistence;
using Microsoft.Extensions.Time.Testing;

namespace Coordination.Workers.Tests;

public abstract partial class ClaimContract
{
    [Fact]
    public async Task A_command_that_is_claimed_ahead_starts_when_a_slot_is_free()
    {
        var (node, order) = await ClaimAheadAsync(new FakeTimeProvider(TimeProvider.System.GetUtcNow()));
        node.Script.Calls.ShouldBeEmpty();

        node.Agent.Slots.Release();

        await node.AnswerAsync<StepCompleted>(order.RunId);
        (await node.ClaimAsync(order.RunId)).ShouldBe(("done", node.Get<WorkerIdentity>().Owner, 1));
    }

    [Fact]
    public async Task A_command_that_is_claimed_ahead_and_gets_no_slot_goes_to_another_worker()
    {
        await (await NodeAsync("idle")).StartAsync();

        var (busy, order) = await ClaimAheadAsync(TimeProvider.System);

        (await busy.AnswerAsync<StepCompleted>(order.RunId)).Output.GetRawText().ShouldBe("""{"by":"idle"}""");
        busy.Agent.Slots.Ahead.Limit.ShouldBe(0);
    }

    [Fact]
    public async Task A_command_that_is_claimed_ahead_and_cancelled_never_starts()
    {
        var idle = await (await NodeAsync("idle")).StartAsync();
        var (node, order) = await ClaimAheadAsync(new FakeTimeProvider(TimeProvider.System.GetUtcNow()));

        await node.DeliverAsync(Cancel(order));

        (await node.AnswerAsync<StepFailed>(order.RunId)).Reason.ShouldBe(ReasonCode.Cancelled);
        node.Script.Calls.Concat(idle.Script.Calls).ShouldBeEmpty();
    }

    [Fact]
    public async Task An_agent_type_with_its_own_prefetch_count_claims_nothing_ahead()
    {
        var (node, order) = await ClaimAheadAsync(new FakeTimeProvider(TimeProvider.System.GetUtcNow()), prefetchCount: 2);

        (await node.ClaimAsync(order.RunId)).Owner.ShouldBeNull();
    }

    [Fact]
    public async Task A_first_attempt_replays_a_journal_that_has_outlived_its_claim()
    {
        var (node, order, payments) = (await NodeAsync("a"), WorkerNode.Order("one"), 0);
        node.Script.Execute = (_, context, _) =>
            context.Effect(new EffectTool("pay", EffectClass.Irreversible), new { amount = 1 }, (_, _) => Task.FromResult(++payments));
        await node.DeliverAsync(order);
        await node.AnswerAsync<StepCompleted>(order.RunId);
        await node.Units.ExecuteAsync(new Statement($"DELETE FROM {node.Units.Dialect.Table("step_claim")}"), Token);

        await node.DeliverAsync(order);

        await Until(async () => (await node.AnswersAsync(order.RunId)).OfType<StepCompleted>().Count() == 2, "the second result");
        payments.ShouldBe(1);
    }

    /// <summary>Delivers a command to a worker of short steps, whose only slot is taken.</summary>
    private async Task<(WorkerNode Node, ExecuteStep Order)> ClaimAheadAsync(TimeProvider time, int? prefetchCount = null)
    {
        var (node, order) = (
            await NodeAsync("busy", agent: agent => (agent.Concurrency, agent.PrefetchCount) = (1, prefetchCount), time: time),
            WorkerNode.Order("one")
        );
        node.Agent.Slots.Ahead.TryEnter().ShouldBeFalse("nothing is measured yet");
        for (var step = 0; step < 200; step++)
        {
            node.Agent.Slots.Ahead.Measure(TimeSpan.FromMilliseconds(1));
        }

        node.Agent.Slots.TryTake().ShouldBeTrue();
        await node.DeliverAsync(order);
        return (node, order);
    }
}
