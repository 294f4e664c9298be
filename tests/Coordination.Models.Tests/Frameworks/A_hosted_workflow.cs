using Coordination.AgentFramework;
using Coordination.Models.Tests.Conformance;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Agents.AI.Workflows;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Frameworks;

public sealed class A_hosted_workflow
{
    private readonly Shop shop = new();

    [Theory]
    [InlineData(null)]
    [InlineData("answer")]
    public async Task Fails_its_step_with_the_exception_of_an_agent(string? publishAs)
    {
        await using var provider = Sdks.InTurn(Reply.Text("A draft."));
        await using var host = await StartAsync(
            publishAs,
            context =>
                AgentWorkflowBuilder
                    .BuildSequential(
                        new ChatClientAgent(context.Model(provider.Chat(Sdk.OpenAIChat))),
                        Refusing(provider.Chat(Sdk.OpenAIChat))
                    )
                    .AsAIAgent()
        );

        var run = await host.EndAsync(await SubmitAsync(host));

        (run.Status, run.Detail).ShouldBe(("failed", "The draft breaks a rule."));
    }

    [Theory]
    [InlineData(Sdk.OpenAIChat, null, true, true)]
    [InlineData(Sdk.Google, "answer", true, true)]
    [InlineData(Sdk.Anthropic, null, false, true)]
    [InlineData(Sdk.OpenAIChat, null, true, false)]
    [InlineData(Sdk.Google, "answer", true, false)]
    [InlineData(Sdk.Anthropic, null, false, false)]
    public async Task Asks_for_one_approval_once(Sdk sdk, string? publishAs, bool isApproved, bool onToolLoop)
    {
        await using var provider = Sdks.InTurn(Reply.Text("A draft."), Reply.ToolCall("refund", """{"cents":500}"""), Reply.Text("Sent."));
        var model = provider.Chat(sdk);
        await using var host = await StartAsync(
            publishAs,
            context => onToolLoop ? Workflow(context, model, shop) : OnTheFrameworksLoop(context, model)
        );
        var run = await SubmitAsync(host);

        await host.AnswerAsync(run, isApproved);

        await host.EndAsync(run);
        provider.Requests.Where(request => request.Refusal is not null).Select(request => request.Body).ShouldBeEmpty();
        (await host.OutputAsync(run)).ShouldContain("Sent.");
        shop.Refunds.ShouldBe(isApproved ? [500] : []);
        // After its own approval, the framework gives every agent another turn.
        provider.Requests.Count.ShouldBe(onToolLoop ? 3 : 5);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Answers_with_the_text_of_the_framework_s_own_response(bool isConcurrent, bool withOutputs)
    {
        await using var provider = ScriptedProvider.Start(request => Reply.Text($"A draft of {request.System}."));
        await using var host = await StartAsync(null, context => Make(context.Model(provider.Chat(Sdk.OpenAIChat))));

        var expected = await Make(provider.Chat(Sdk.OpenAIChat))
            .RunAsync("Write.", cancellationToken: TestContext.Current.CancellationToken);

        (await host.OutputAsync(await SubmitAsync(host))).Split('\n').ShouldBe(expected.Text.Split('\n'), ignoreOrder: isConcurrent);

        AIAgent Make(IChatClient model)
        {
            AIAgent[] agents = [new ChatClientAgent(model, "one", "one"), new ChatClientAgent(model, "two", "two")];
            var workflow = isConcurrent ? AgentWorkflowBuilder.BuildConcurrent(agents) : AgentWorkflowBuilder.BuildSequential(agents);
            return workflow.AsAIAgent(includeWorkflowOutputsInResponse: withOutputs);
        }
    }

    [Fact]
    public async Task Gives_agents_with_equal_prompts_their_own_answers_in_a_replay()
    {
        await using var provider = Sdks.InTurn(Reply.Text("first"), Reply.Text("second"));
        var context = new TestAgentContext();
        var (one, two) = (AskAsync("one"), AskAsync("two"));
        string[] reversed = [await two, await one];

        context = await context.NextAttemptAsync();

        (await Task.WhenAll(AskAsync("two"), AskAsync("one"))).ShouldBe(reversed);

        async Task<string> AskAsync(string name) =>
            (await new ChatClientAgent(context.Model(provider.Chat(Sdk.OpenAIChat)), name: name).RunAsync("Write.")).Text;
    }

    [Fact]
    public async Task Or_agent_whose_prompt_is_blocked_fails_its_step()
    {
        await using var provider = Sdks.InTurn(Reply.Filtered());
        await using var host = await StartAsync(null, context => new ChatClientAgent(context.Model(provider.Chat(Sdk.Google))));

        (await host.EndAsync(await SubmitAsync(host))).Reason.ShouldBe("QUALITY_REJECTED");
    }

    private static Task<Embedded> StartAsync(string? publishAs, Func<AgentContext, AIAgent> create) =>
        Embedded.StartAsync(services => services.AddSingleton(new Factory(publishAs, create)).AddAIAgent<Factory>("flow"));

    private static Task<Guid> SubmitAsync(Embedded host) =>
        host.Runs.SubmitAsync(Plan.Named("flow").Step("step", "flow", new { prompt = "Write." }));

    private static AIAgent Workflow(AgentContext context, IChatClient model, Shop shop)
    {
        var refund = new ApprovalRequiredAIFunction(shop.RefundTool(context));
        var writer = new ChatClientAgent(context.ToolLoop(model), name: "writer");
        var payer = new ChatClientAgent(context.ToolLoop(model), name: "payer", tools: [refund]);
        return AgentWorkflowBuilder.BuildSequential(writer, payer).AsAIAgent();
    }

    private AIAgent OnTheFrameworksLoop(AgentContext context, IChatClient model) =>
        AgentWorkflowBuilder
            .BuildSequential(
                new ChatClientAgent(context.Model(model)),
                new ChatClientAgent(context.Model(model), tools: [new ApprovalRequiredAIFunction(shop.RefundTool(context))])
            )
            .AsAIAgent();

    private static AIAgent Refusing(IChatClient model) =>
        new ChatClientAgent(model).AsBuilder().Use((_, _, _, _, _) => throw new PermanentFailure("The draft breaks a rule.")).Build();

    private sealed record Factory(string? PublishAs, Func<AgentContext, AIAgent> Make) : IAIAgentFactory
    {
        public AIAgent Create(AgentContext context) => Make(context);
    }
}
