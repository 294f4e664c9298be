using Coordination.Contracts.V1;

namespace Coordination.Workers.Tests;

public abstract partial class ClaimContract
{
    [Fact]
    public async Task Shutdown_hands_running_work_back_and_another_resumes_at_once()
    {
        var leaving = await (await NodeAsync("leaving")).StartAsync();
        leaving.Script.Execute = Script.Forever;
        var order = WorkerNode.Order("one");
        await leaving.DeliverAsync(order);
        await Until(() => !leaving.Script.Calls.IsEmpty, "the agent to start");
        await leaving.ShutDownAsync();
        (await leaving.AnswersAsync(order.RunId)).ShouldBeEmpty();

        var heir = await (await NodeAsync("heir")).StartAsync();
        (await heir.AnswerAsync<StepCompleted>(order.RunId)).Output.GetRawText().ShouldBe("""{"by":"heir"}""");
    }

    [Fact]
    public async Task Shutdown_lets_an_agent_finish_within_the_grace_time()
    {
        var node = await (await NodeAsync("a", o => o.ShutdownGrace = WorkerNode.MaxWait)).StartAsync();
        var ends = new TaskCompletionSource();
        node.Script.Execute = (_, _, _) => ends.Task;
        var order = WorkerNode.Order("one");
        await node.DeliverAsync(order);
        var shutdown = node.ShutDownAsync();
        ends.SetResult();
        await shutdown;
        await node.AnswerAsync<StepCompleted>(order.RunId);
    }

    [Fact]
    public async Task A_worker_that_is_shutting_down_leaves_a_new_command_to_another_although_it_has_a_free_slot()
    {
        var leaving = await (await NodeAsync("leaving")).StartAsync();
        await (await NodeAsync("heir")).StartAsync();
        var order = WorkerNode.Order("one");
        leaving.Get<WorkerStop>().Begin();

        await leaving.DeliverAsync(order);

        (await leaving.AnswerAsync<StepCompleted>(order.RunId)).Output.GetRawText().ShouldBe("""{"by":"heir"}""");
    }
}
