using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.EndToEnd.Tests.Replay;

// Code that differs from the history, as after a deployment.
public abstract partial class ReplayContract
{
    [Fact]
    public async Task An_approval_does_not_cover_a_fresh_answer_of_the_model()
    {
        var prompt = "700";
        var run = await Fleet.SubmitAsync(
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

        await Fleet.OutputAsync(run);
        Acts.ShouldBeEmpty();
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
        var run = await Fleet.SubmitAsync(
            async (context, _) =>
            {
                var cents = await EchoAsync(context, prompt);
                return await ActAsync(context, cents, tool: $"pay{cents}") + await NextAsync(context);
            }
        );
        await Fleet.WaitsAsync(run);
        prompt = "700";
        await Fleet.SendAsync(run, "");

        (await QuestionAsync(run)).Question.ShouldContain("Request 1 was a model call, and the agent now requests it with another prompt");
        (await QuestionAsync(run)).Question.ShouldContain("""the effect 'pay500@1' {"what":"500"}""");
        if (answer is null)
            prompt = "500";
        else
            await AnswerAsync(run, answer);

        (await Fleet.Runs.WaitAsync(run, Messages.Listeners.MaxWait, Token)).Status.ShouldBe(status);
        string.Join(' ', Acts).ShouldBe(paid);
    }

    [Theory, InlineData("effect"), InlineData("plan"), InlineData("name"), InlineData("submission")]
    public async Task A_changed_act_is_held_and_the_rollback_finishes_the_step(string changed)
    {
        var jobs = ((string[])["500", "700"]).ToDictionary(cents => cents, cents => Fleet.JobOf((_, _) => Task.FromResult(Log(cents))));
        var cents = "500";
        var run = await Fleet.SubmitAsync(
            async (context, token) =>
            {
                await (
                    changed switch
                    {
                        "effect" => context.Effect("pay", EffectClass.Keyed, new { cents }, (_, _) => Task.FromResult(Log(cents))),
                        "plan" => context.CallAsync<string>("refund", "listener", jobs[cents], token),
                        "name" => context.CallAsync<string>($"refund-{await EchoAsync(context, cents)}", "listener", jobs[cents], token),
                        _ => (Task)
                            Fleet.Runs.SubmitAsync(Plan.Named("refund").Step("one", "listener", jobs[cents]), cancellationToken: token),
                    }
                );
                return await NextAsync(context);
            }
        );
        await Fleet.WaitsAsync(run);
        await ActsAsync(1);
        cents = "700";
        await Fleet.SendAsync(run, "");

        (await QuestionAsync(run)).QuestionId.ShouldStartWith("nondeterminism:");
        cents = "500";

        await Fleet.OutputAsync(run);
        Acts.ShouldBe(["500"]);
    }

    [Fact]
    public async Task A_budget_that_is_raised_later_does_not_revive_the_call_that_it_refused()
    {
        var express = new EffectTool("express", EffectClass.Keyed) { MostCostUsd = 2 };
        var job = Fleet.JobOf(
            async (context, _) =>
            {
                try
                {
                    await context.Effect(express, null, (_, _) => Task.FromResult(Log("express")));
                }
                catch (EffectFailure refusal)
                {
                    context.Missing("express delivery", refusal);
                    await ActAsync(context, "post");
                }

                return await NextAsync(context);
            }
        );
        var plan = Plan.Named("send").Step("one", "listener", job).Budget(usd: 1, whenUsedUp: BudgetMode.Fail);
        var run = await Fleet.Runs.SubmitAsync(plan, cancellationToken: Token);
        await Fleet.WaitsAsync(run);

        await Fleet.Get<BudgetClient>().RaiseAsync($"run:{run}", "ann", usd: 10, cancellationToken: Token);
        await Fleet.SendAsync(run, "");

        await Fleet.OutputAsync(run);
        Acts.ShouldBe(["post"]);
    }

    [Fact]
    public async Task A_new_optional_member_is_no_difference()
    {
        var job = Fleet.JobOf((_, _) => Task.FromResult(Log("child")));
        object input = job;
        var run = await Fleet.SubmitAsync(
            async (context, token) =>
            {
                await context.Read("read", input, _ => Task.FromResult(Log("read")));
                await context.Effect("pay", EffectClass.Keyed, input, (_, _) => Task.FromResult(Log("pay")));
                return await context.CallAsync<string>("child", "listener", input, token) + await NextAsync(context);
            }
        );
        await Fleet.WaitsAsync(run);

        input = new LargerJob(job.Script);
        await Fleet.SendAsync(run, "");

        await Fleet.OutputAsync(run);
        Acts.ShouldBe(["read", "pay", "child"]);
    }

    private protected static async Task<string> EchoAsync(AgentContext context, string prompt)
    {
        using var model = new Model(last => new TextContent(last.Text));
        return (await context.Ask(model, [new(ChatRole.User, prompt)])).Text;
    }

    private sealed record LargerJob(string Script, string? Language = null, int Copies = 1);
}
