using System.Net;
using Coordination.AgentFramework;
using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Turns;

/// <summary>The model refunds unless its prompt shows a refund.</summary>
public sealed class A_turn_that_completes_after_an_act : IDisposable
{
    private static readonly AgentContract<Job, Done> Agent = new("agent");
    private static readonly AgentContract<AIAgentRequest, AIAgentReply> Hosted = new("hosted");

    private readonly CountingModel model;
    private int refunds;
    private Func<AIContent[]?> afterRefund = () => null;
    private string instructions = "Help.";
    private bool mayRefund = true;

    public A_turn_that_completes_after_an_act() =>
        model = new(script: prompt =>
            prompt.SelectMany(message => message.Contents).OfType<FunctionCallContent>().Any(call => call.Name == "refund") ? afterRefund()
            : mayRefund ? [new FunctionCallContent("1", "refund")]
            : null
        );

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => model.Dispose();

    [Theory, InlineData(true), InlineData(false)]
    public async Task Keeps_it_in_the_history_if_the_agent_has_caught_the_failure_of_its_tool_loop(bool addsMessages)
    {
        await using var host = await Embedded.StartAsync();
        var job = host.Define(async context =>
        {
            var (history, question) = (context.Conversation.History, new ChatMessage(ChatRole.User, "Refund me."));
            try
            {
                using var loop = context.ToolLoop(model);
                return (await loop.GetResponseAsync([.. history, question], new() { Tools = [Refund(context)] }, Token)).Text;
            }
            catch (EffectFailure failure)
            {
                context.Missing("the answer", failure);
                foreach (var message in addsMessages ? [question, new(ChatRole.Assistant, "Try again.")] : Array.Empty<ChatMessage>())
                    history.Add(message);
                return "Try again.";
            }
        });
        var chat = host.Runs.Conversation(Agent, "ada");

        afterRefund = () => throw new HttpRequestException("Refused.", null, HttpStatusCode.BadRequest);
        (await host.Runs.WaitAsync(await chat.SendAsync(job, "1"), Embedded.MaxWait)).Value.Text.ShouldBe("Try again.");
        afterRefund = () => null;
        await host.Runs.WaitAsync(await chat.SendAsync(job, "2"), Embedded.MaxWait);

        refunds.ShouldBe(1);
        string.Join(' ', model.Prompts[^1].Select(message => message.Role)).ShouldBe("user assistant tool assistant user");
        $"{model.Prompts[^1][2].Contents.OfType<FunctionResultContent>().Single().Result}".ShouldBe("receipt 1");
    }

    [Fact]
    public async Task Keeps_it_in_the_history_if_a_new_prompt_has_left_it_out()
    {
        await using var host = await Embedded.StartAsync(
            services => services.AddSingleton(this).AddAIAgent<Support>("hosted"),
            defaults: "0.5"
        );
        var chat = host.Runs.Conversation(Hosted, "ada");
        afterRefund = () => [new FunctionCallContent("2", "close")];
        var first = await chat.SendAsync(new() { Prompt = "Refund me." }, "1");
        await host.QuestionAsync(first);

        (instructions, mayRefund, afterRefund) = ("Ask for a photo.", false, () => null);
        await host.AnswerAsync(first, false);
        await host.Runs.WaitAsync(first, Embedded.MaxWait);
        mayRefund = true;
        await host.Runs.WaitAsync(await chat.SendAsync(new() { Prompt = "Refund me." }, "2"), Embedded.MaxWait);

        refunds.ShouldBe(1);
    }

    [Fact]
    public async Task Adds_nothing_to_the_history_if_the_tool_loop_has_answered()
    {
        var context = new TestAgentContext().InConversation();
        using var loop = context.ToolLoop(model);
        context.Conversation.History.Add(new(ChatRole.User, "Refund me."));

        var answer = await loop.GetResponseAsync(context.Conversation.History, new() { Tools = [Refund(context)] }, Token);
        context.Conversation.History.Add(new(ChatRole.Assistant, answer.Text));

        (refunds, context.NextTurn().Conversation.History.Count).ShouldBe((1, 2));
    }

    private AIFunction Refund(AgentContext context) =>
        context.Tool(AIFunctionFactory.Create(() => $"receipt {++refunds}", "refund"), new EffectTool("refund", EffectClass.Keyed));

    private sealed class Support(A_turn_that_completes_after_an_act test) : IAIAgentFactory
    {
        public AIAgent Create(AgentContext context) =>
            new ChatClientAgent(
                context.Model(test.model),
                test.instructions,
                tools: [test.Refund(context), new ApprovalRequiredAIFunction(context.UnrecordedTool(() => "closed", "close"))]
            );
    }
}
