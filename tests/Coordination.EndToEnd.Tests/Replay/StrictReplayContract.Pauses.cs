namespace Coordination.EndToEnd.Tests.Replay;

// The limits above a held step.
public abstract partial class StrictReplayContract
{
    [Fact]
    public async Task A_held_step_outlasts_the_deadlines_and_the_hold_limit_of_its_callers()
    {
        const int LimitMs = 15_000;
        var prompt = "500";
        var started = new TaskCompletionSource<Guid>(TaskCreationOptions.RunContinuationsAsynchronously);
        var inner = fleet.JobOf(
            async (context, _) =>
            {
                started.TrySetResult(context.RunId);
                return await ActAsync(context, await EchoAsync(context, prompt)) + await NextAsync(context);
            }
        );
        var middle = fleet.JobOf((context, token) => context.CallAsync<string>("inner", "listener", inner, token));
        var plan = fleet.PlanOf((context, token) => context.CallAsync<string>("middle", "listener", middle, token));
        var root = await fleet.Runs.SubmitAsync(
            plan with
            {
                DeadlineMs = LimitMs,
                Locks = ["paused"],
                HoldMs = LimitMs,
            },
            cancellationToken: Token
        );
        var held = await started.Task.WaitAsync(Messages.Listeners.Patience, Token);
        await fleet.WaitsAsync(held);
        prompt = "700";
        await fleet.SendAsync(held, "");
        var question = await QuestionAsync(held);

        await fleet.UntilAsync($"run WHERE run_id = @run AND accepted_at < {fleet.Units.Dialect.NowPlus($"(-{LimitMs})")}", held);
        (await QuestionAsync(held)).Question.ShouldBe(question.Question);
        prompt = "500";

        (await fleet.OutputAsync(root)).ShouldBe("500");
        acts.ShouldBe(["500"]);
    }
}
