using System.ComponentModel.DataAnnotations;
using Coordination.AgentFramework;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Agents;

public sealed class When_a_person_is_asked
{
    private readonly Shop shop = new();

    public sealed record Limit([property: Range(1, 100)] int Cents);

    [Fact]
    public async Task One_id_with_another_text_is_another_question()
    {
        await using var embedded = await Embedded.StartAsync(defaults: "0.5");
        var run = await embedded.SubmitAsync(async context =>
        {
            foreach (var cents in new[] { 500, 900_000, 500 })
            {
                if (context.Ask<bool>("approve", $"Pay {cents} cents?"))
                {
                    await shop.PayAsync(context, cents);
                }
            }

            return "done";
        });

        var asked = new[] { await embedded.AnswerAsync(run, true), await embedded.AnswerAsync(run, false) };

        asked
            .Select(question => (question.QuestionId, question.Question))
            .ShouldBe([("approve", "Pay 500 cents?"), ("approve#2", "Pay 900000 cents?")]);
        (await embedded.OutputAsync(run)).ShouldBe("done");
        shop.Refunds.ShouldBe([500]);
    }

    [Fact]
    public async Task An_answer_inside_a_finished_effect_does_not_approve_the_next_one()
    {
        async Task WorkAsync(AgentContext context)
        {
            foreach (var cents in new[] { 5, 900_000 })
            {
                await context.Effect(
                    Shop.Refund,
                    new { cents },
                    (_, _) => Task.FromResult(context.Ask<bool>("approve", $"Pay {cents}?") ? shop.Pay(cents) : "")
                );
                context.Ask<bool>("next", "Go on?");
            }
        }

        var (context, asked) = (Shop.Context(out var answer), new List<string>());
        for (var attempt = 0; attempt < 3; attempt++, context = await context.NextAttemptAsync())
        {
            asked.Add((await Should.ThrowAsync<InputRequiredException>(WorkAsync(context))).QuestionId);
            answer(asked[^1], true);
        }

        asked.ShouldBe(["approve", "next", "approve#2"]);
        shop.Refunds.ShouldBe([5]);
    }

    [Fact]
    public void The_first_use_of_an_id_matches_whatever_its_text() =>
        TestAgentContext.WithAnswer("go", true).Ask<bool>("go", $"Pay now, at {Guid.NewGuid()}?").ShouldBeTrue();

    [Fact]
    public void A_numbered_id_stays_within_the_limit_of_ids()
    {
        var id = new string('q', 100);
        var context = TestAgentContext.WithAnswer(id, true);
        context.Ask<bool>(id, "One?");

        Should.Throw<InputRequiredException>(() => context.Ask<bool>(id, "Two?")).QuestionId.ShouldMatch("^.{1,98}#2$");
    }

    [Fact]
    public async Task Parallel_tools_that_arrive_in_another_order_keep_their_own_answers()
    {
        await using var provider = Shop.Provider(
            Reply.Of(new ToolCallItem("pay", """{"cents":5}"""), new ToolCallItem("pay", """{"cents":9000}"""))
        );
        Task<string> TalkAsync(AgentContext context, int first)
        {
            var firstHasAsked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            async Task<string> PayAsync(int cents)
            {
                await (cents == first ? Task.CompletedTask : firstHasAsked.Task);
                try
                {
                    return context.Ask<bool>("approve", $"Pay {cents}?") ? shop.Pay(cents) : "declined";
                }
                finally
                {
                    firstHasAsked.TrySetResult();
                }
            }

            return Shop.TalkAsync(
                context,
                provider.Client(WireFormat.OpenAIChat),
                [context.UnrecordedTool(PayAsync, "pay")],
                parallel: true
            );
        }

        var context = Shop.Context(out var answer, "0.5");
        (await Should.ThrowAsync<InputRequiredException>(TalkAsync(context, first: 5))).Question.ShouldBe("Pay 5?");

        answer("approve", true);
        context = await context.NextAttemptAsync();
        var second = await Should.ThrowAsync<InputRequiredException>(TalkAsync(context, first: 9000));

        (second.QuestionId, second.Question).ShouldBe(("approve#2", "Pay 9000?"));
        await TalkAsync(await context.NextAttemptAsync("approve#2", false), first: 9000);
        shop.Refunds.ShouldBe([5]);
    }

    [Fact]
    public async Task An_answer_that_only_the_agent_can_refuse_leaves_the_question_open()
    {
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(context => Task.FromResult($"{context.Ask<Limit>("limit", "How much?").Cents}"));

        await embedded.AnswerAsync(run, new Limit(5_000));
        var again = await embedded.AnswerAsync(run, new Limit(50));

        again.QuestionId.ShouldBe("limit");
        again.Question.ShouldMatch(@"refused.*answer\.cents.*How much\?");
        (await embedded.OutputAsync(run)).ShouldBe("50");
    }

    [Fact]
    public async Task A_question_past_the_limit_fails_the_step_even_if_the_agent_catches_that()
    {
        await using var embedded = await Embedded.StartAsync();
        var run = await embedded.SubmitAsync(async context =>
            await Shop.SwallowAsync(() => Task.FromResult(context.Ask<bool>("go", new string('x', 32_001))), true)
                ? await shop.PayAsync(context, 1)
                : ""
        );

        var end = await embedded.EndAsync(run);

        (end.Status, end.Reason).ShouldBe(("failed", "CONTRACT_INVALID"));
        end.Detail!.ShouldContain("32,000");
        shop.Refunds.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(WireFormat.OpenAIChat, true)]
    [InlineData(WireFormat.OpenAIResponses, true)]
    [InlineData(WireFormat.Anthropic, false)]
    public async Task A_hosted_agents_call_that_requires_approval_is_a_durable_question(WireFormat format, bool approved)
    {
        await using var provider = Shop.Provider(Reply.Of(new ToolCallItem("find"), new ToolCallItem("refund", """{"cents":500}""")));
        await using var embedded = await HostAsync(context => new ChatClientAgent(
            context.Model(provider.Client(format)),
            tools: [Shop.Tool(context, "find", EffectClass.Pure, () => "order 7"), new ApprovalRequiredAIFunction(shop.RefundTool(context))]
        ));
        var run = await embedded.Runs.SubmitAsync(Plan.Named("support").Step("step", "support", new { prompt = "Refund." }));
        await embedded.QuestionAsync(run);
        await embedded.RestartAsync();

        (await embedded.AnswerAsync(run, approved)).Question.ShouldContain("""refund with {"cents":500}""");

        (await embedded.OutputAsync(run)).ShouldContain("order 7");
        shop.Refunds.ShouldBe(approved ? [500] : []);
        provider.Requests.Count.ShouldBe(2);
    }

    [Fact]
    public async Task A_hosted_agents_plain_function_can_ask()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("refund"));
        await using var embedded = await HostAsync(context => new ChatClientAgent(
            context.Model(provider.Client(WireFormat.OpenAIChat)),
            tools:
            [
                context.UnrecordedTool(async () => context.Ask<bool>("go", "Refund?") ? await shop.PayAsync(context, 5) : "no", "refund"),
            ]
        ));
        var run = await embedded.Runs.SubmitAsync(Plan.Named("support").Step("step", "support", new { prompt = "Refund." }));

        await embedded.AnswerAsync(run, true);

        (await embedded.OutputAsync(run)).ShouldContain("paid 5");
        (shop.Refunds.Count, provider.Requests.Count).ShouldBe((1, 2));
    }

    private static Task<Embedded> HostAsync(Func<AgentContext, AIAgent> create) =>
        Embedded.StartAsync(services => services.AddSingleton(create).AddAIAgent<Factory>("support"));

    internal sealed class Factory(Func<AgentContext, AIAgent> create) : IAIAgentFactory
    {
        public AIAgent Create(AgentContext context) => create(context);
    }
}
