using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Agents;

public sealed class When_a_prompt_is_edited : IDisposable
{
    private readonly List<int> paid = [];
    private readonly Clerk model = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_approved_call_is_made_as_approved_and_the_next_model_call_has_the_new_prompt(bool asksInsideTool)
    {
        var next = await ApproveAsync(new TestAgentContext { StrictReplay = true, KeepModelAnswers = true }, asksInsideTool);

        (await RefundAsync(next, "700", asksInsideTool)).ShouldBe("Done under 700.");

        paid.ShouldBe([2500]);
        model.Prompts.ShouldBe(["2500", "700"]);
    }

    [Fact]
    public async Task An_agent_without_the_option_asks_its_model_and_the_person_again_under_older_defaults()
    {
        var next = await ApproveAsync(new TestAgentContext { Defaults = "0.6" }, asksInsideTool: false);

        (await Should.ThrowAsync<InputRequiredException>(RefundAsync(next, "700", asksInsideTool: false))).Question.ShouldContain("700");

        paid.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_new_call_that_asks_for_text_does_not_get_the_answer_of_a_tool_loop()
    {
        var next = await ApproveAsync(new TestAgentContext { StrictReplay = true, KeepModelAnswers = true }, asksInsideTool: false);

        var verdict = await next.Ask(model, [new(ChatRole.System, "screen")]);

        verdict.Text.ShouldBe("Done under screen.");
    }

    [Fact]
    public async Task A_read_with_other_arguments_is_made_anew()
    {
        var first = new TestAgentContext { StrictReplay = true, KeepModelAnswers = true };
        await first.Read("balance", new { account = "a" }, _ => Task.FromResult(1));
        await first.Read("limit", null, _ => Task.FromResult(0));
        var next = await first.NextAttemptAsync();

        (await next.Read("balance", new { account = "b" }, _ => Task.FromResult(2))).ShouldBe(2);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_iteration_that_may_have_got_the_answer_of_a_skipped_one_is_held_before_it_acts(bool isStrict)
    {
        var first = new TestAgentContext { StrictReplay = isStrict, KeepModelAnswers = true };
        var pause = await Should.ThrowAsync<InputRequiredException>(PayTwiceAsync(first));
        var next = await first.NextAttemptAsync(pause.QuestionId, true);

        var hold = await Should.ThrowAsync<InputRequiredException>(PayTwiceAsync(next));

        hold.Question.ShouldContain("After reading the checkpoint 'iteration'");
        paid.ShouldBe([0]);
    }

    public void Dispose() => model.Dispose();

    /// <summary>Waits between the checkpoint and the next iteration, whose prompt equals the first one's.</summary>
    private async Task PayTwiceAsync(AgentContext context)
    {
        for (var iteration = context.Kept("iteration", 0); iteration < 2; iteration++)
        {
            var answer = await context.Ask(model, [new(ChatRole.System, "same")]);
            await context.Effect(
                "pay",
                EffectClass.Keyed,
                new { iteration, answer.Text },
                (_, _) =>
                {
                    paid.Add(iteration);
                    return Task.CompletedTask;
                }
            );
            await context.KeepAsync("iteration", iteration + 1);
            await context.AskPersonAsync<bool>($"continue-{iteration}", new("Continue?"), Token);
        }
    }

    private async Task<TestAgentContext> ApproveAsync(TestAgentContext first, bool asksInsideTool)
    {
        var question = await Should.ThrowAsync<InputRequiredException>(RefundAsync(first, "2500", asksInsideTool));
        return await first.NextAttemptAsync(question.QuestionId, true);
    }

    private async Task<string> RefundAsync(AgentContext context, string prompt, bool asksInsideTool)
    {
        var function = AIFunctionFactory.Create(
            async (int amount) =>
            {
                if (!asksInsideTool || await context.AskPersonAsync<bool>("refund", new($"Refund {amount}?"), Token))
                    paid.Add(amount);
            },
            "refund"
        );
        var tool = context.Tool(function, new EffectTool("refund", EffectClass.Idempotent));
        using var loop = context.ToolLoop(model);
        var options = new ChatOptions { Tools = [asksInsideTool ? tool : new ApprovalRequiredAIFunction(tool)] };
        return (await loop.GetResponseAsync([new(ChatRole.System, prompt)], options, Token)).Text;
    }

    /// <summary>Refunds the amount that its prompt names.</summary>
    private sealed class Clerk : IChatClient
    {
        public List<string> Prompts { get; } = [];

        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            List<ChatMessage> prompt = [.. messages];
            Prompts.Add(prompt[0].Text);
            AIContent content =
                prompt.Count == 1 && options?.Tools is not null
                    ? new FunctionCallContent($"call{Prompts.Count}", "refund", new Dictionary<string, object?> { ["amount"] = Amount() })
                    : new TextContent($"Done under {prompt[0].Text}.");
            return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, [content])));

            int Amount() => int.Parse(prompt[0].Text, System.Globalization.CultureInfo.InvariantCulture);
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
