using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.EndToEnd.Tests.Replay;

// Code that differs from the history, as after a deployment.
public abstract partial class StrictReplayContract
{
    [Fact]
    public async Task An_approval_does_not_cover_a_fresh_answer_of_the_model()
    {
        var prompt = "700";
        var run = await fleet.SubmitAsync(
            async (context, _) =>
            {
                var cents = await EchoAsync(context, prompt);
                return context.AskPerson<bool>("approve", $"Pay {cents}?") ? await ActAsync(context, cents) : "";
            }
        );
        await QuestionAsync(run);
        prompt = "950";

        (await AnswerAsync(run, true)).ShouldBe("Pay 700?");
        (await AnswerAsync(run, false)).ShouldBe("Pay 950?");

        await fleet.OutputAsync(run);
        acts.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(null, "completed", "500")]
    [InlineData("keep-answers", "completed", "500")]
    [InlineData("continue", "completed", "500 700")]
    [InlineData("fail", "failed", "500")]
    public async Task A_changed_prompt_before_an_effect_holds_the_step_until_a_rollback_or_an_answer(
        string? answer,
        string status,
        string paid
    )
    {
        var prompt = "500";
        var run = await fleet.SubmitAsync(
            async (context, _) => await ActAsync(context, await EchoAsync(context, prompt)) + await NextAsync(context)
        );
        await fleet.WaitsAsync(run);
        prompt = "700";
        await fleet.SendAsync(run, "");

        (await QuestionAsync(run)).Question.ShouldContain("Request 1 was a model call, and the agent now requests it with another prompt");
        (await QuestionAsync(run)).Question.ShouldContain("""the effect 'act@1' {"what":"500"}""");
        if (answer is null)
            prompt = "500";
        else
            await AnswerAsync(run, answer);

        (await fleet.Runs.WaitAsync(run, Messages.Listeners.Patience, Token)).Status.ShouldBe(status);
        string.Join(' ', acts).ShouldBe(paid);
    }

    [Fact]
    public async Task A_new_optional_member_is_no_difference()
    {
        var job = fleet.JobOf((_, _) => Task.FromResult(Log("child")));
        object input = job;
        var run = await fleet.SubmitAsync(
            async (context, token) =>
            {
                await context.Read("read", input, _ => Task.FromResult(Log("read")));
                await context.Effect("pay", EffectClass.Keyed, input, (_, _) => Task.FromResult(Log("pay")));
                return await context.CallAsync<string>("child", "listener", input, token) + await NextAsync(context);
            }
        );
        await fleet.WaitsAsync(run);

        input = new LargerJob(job.Script);
        await fleet.SendAsync(run, "");

        await fleet.OutputAsync(run);
        acts.ShouldBe(["read", "pay", "child"]);
    }

    private static async Task<string> EchoAsync(AgentContext context, string prompt)
    {
        using var model = new Model(last => new TextContent(last.Text));
        return (await context.Ask(model, [new(ChatRole.User, prompt)])).Text;
    }

    private sealed record LargerJob(string Script, string? Language = null, int Copies = 1);
}
