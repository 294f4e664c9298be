using Coordination.AgentFramework;
using Coordination.Contracts;
using Coordination.Models.Tests.Conformance;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Agents.AI.Workflows;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Frameworks;

[Trait("tier", "wide")]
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
        provider.Requests.Count.ShouldBe(3);
    }

    [Theory]
    [InlineData("handoff", Sdk.OpenAIChat, false)]
    [InlineData("handoff", Sdk.OpenAIResponses, false)]
    [InlineData("handoff", Sdk.Anthropic, true)]
    [InlineData("sequential", Sdk.OpenAIChat, false)]
    [InlineData("concurrent", Sdk.OpenAIChat, false)]
    [InlineData("concurrent", Sdk.OpenAIChat, true)]
    [InlineData("group chat", Sdk.OpenAIChat, false)]
    [InlineData("group chat", Sdk.OpenAIChat, true)]
    public async Task Of_any_builder_goes_on_after_approvals_and_a_rejection_and_remembers_its_calls(
        string builder,
        Sdk sdk,
        bool onToolLoop
    )
    {
        var wanted = 0;
        await using var provider = ScriptedProvider.Start(request => AnswerOfTeam(request, wanted));
        var model = provider.Chat(sdk);
        await using var host = await StartAsync(
            null,
            context => Team(builder, context, onToolLoop ? context.ToolLoop(model) : context.Model(model))
        );
        var chat = host.Runs.Conversation(new AgentContract<AIAgentRequest, AIAgentReply>("flow"), "ada");

        foreach (var isFirstApproved in new[] { true, false })
        {
            wanted += 2;
            var turn = await chat.SendAsync(new() { Prompt = "Refund me." }, $"{isFirstApproved}");
            await host.AnswerAsync(turn, isFirstApproved);
            await host.AnswerAsync(turn, true);

            var reply = (await host.Runs.WaitAsync(turn, Embedded.MaxWait)).Value.Text;
            reply.ShouldContain("Sent.");
            reply.Contains("A draft.").ShouldBe(builder != "handoff");
        }

        shop.Refunds.ShouldBe([1, 2, 4]);
        provider.Refusals.ShouldBeEmpty();
        provider.Requests.Count.ShouldBe(8);
    }

    [Theory, InlineData("handoff", Sdk.OpenAIChat), InlineData("sequential", Sdk.OpenAIResponses)]
    public async Task Makes_each_approved_call_of_an_answer_that_has_two(string builder, Sdk sdk)
    {
        var both = Reply.Of(new ToolCallItem("refund", """{"cents":1}"""), new ToolCallItem("refund", """{"cents":2}"""));
        await using var provider = ScriptedProvider.Start(request =>
            request.System.Contains("You pay.") && request.ToolCalls.Count == 0 ? both : AnswerOfTeam(request, refunds: 2)
        );
        await using var host = await StartAsync(null, context => Team(builder, context, context.Model(provider.Chat(sdk))));
        var run = await SubmitAsync(host);

        await host.AnswerAsync(run, true);
        await host.AnswerAsync(run, true);

        (await host.OutputAsync(run)).ShouldContain("Sent.");
        shop.Refunds.ShouldBe([1, 2]);
    }

    [Fact]
    public async Task Finds_the_answers_of_the_further_turn_that_an_earlier_release_gave_after_an_approval()
    {
        var token = TestContext.Current.CancellationToken;
        await using var provider = ScriptedProvider.Start(request => AnswerOfTeam(request, refunds: 1));
        var (model, context) = (provider.Chat(Sdk.OpenAIChat), new TestAgentContext());
        var question = await Should.ThrowAsync<InputRequiredException>(AsEarlierReleaseAsync);
        context = await context.NextAttemptAsync(question.QuestionId, true);
        await AsEarlierReleaseAsync();
        context = await context.NextAttemptAsync();

        await new AIAgentStep<Factory>(new(null, Make)).ExecuteAsync(new() { Prompt = "Write." }, context, token);

        provider.Requests.Count.ShouldBe(5);
        context.SessionIfAny.Scheduler.Unrequested(RequestKind.Model).ShouldBeEmpty();

        AIAgent Make(AgentContext current) => Team("sequential", current, current.Model(model));

        async Task AsEarlierReleaseAsync()
        {
            var agent = Make(context);
            var session = await agent.CreateSessionAsync(token);
            var updates = await agent.RunStreamingAsync("Write.", session, cancellationToken: token).ToListAsync(token);
            var request = updates.SelectMany(update => update.Contents).OfType<ToolApprovalRequestContent>().Last();
            await context.Questions.ApproveAsync("refund", ((FunctionCallContent)request.ToolCall).Arguments);
            await agent.RunAsync(new ChatMessage(ChatRole.User, [request.CreateResponse(true)]), session, cancellationToken: token);
        }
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

    [Fact]
    public async Task Shows_the_next_turn_the_child_run_that_its_tool_has_called()
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.Body.Contains("A-17") ? Reply.Text("Paid.") : Reply.ToolCall("pay", """{"order":"A-17"}""")
        );
        await using var host = await Embedded.StartAsync(services =>
            services.AddSingleton(shop).AddSingleton(new Factory(null, Make)).AddAIAgent<Factory>("flow").AddAgent<Payer>("payer")
        );
        var chat = host.Runs.Conversation(new AgentContract<AIAgentRequest, AIAgentReply>("flow"), "ada");

        foreach (var id in new[] { "first", "second" })
            await host.Runs.WaitAsync(await chat.SendAsync(new() { Prompt = "Pay my order." }, id), Embedded.MaxWait);

        shop.Refunds.ShouldHaveSingleItem();
        provider.Refusals.ShouldBeEmpty();

        AIAgent Make(AgentContext context)
        {
            var pay = AIFunctionFactory.Create((string order) => context.CallAsync<string>("pay", "payer", new Order(order)), "pay");
            var agent = new ChatClientAgent(context.ToolLoop(provider.Chat(Sdk.OpenAIChat)), name: "payer", tools: [context.ReadTool(pay)]);
            return AgentWorkflowBuilder.BuildSequential(agent).AsAIAgent();
        }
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

    private static Reply AnswerOfTeam(ModelRequest request, int refunds) =>
        request.System.Contains("You pay.")
            ? request.ToolCalls.Count(call => call.Name == "refund") is var made && made < refunds
                ? Reply.ToolCall("refund", $$"""{"cents":{{made + 1}}}""")
                : Reply.Text("Sent.")
            : request.Tools is [var handoff]
                ? Reply.ToolCall(handoff.Name)
                : Reply.Text("A draft.");

    private AIAgent Team(string builder, AgentContext context, IChatClient model)
    {
        var writer = new ChatClientAgent(model, "You write.", "writer");
        var payer = new ChatClientAgent(model, "You pay.", "payer", "Pays.", [new ApprovalRequiredAIFunction(shop.RefundTool(context))]);
        var workflow = builder switch
        {
            "handoff" => AgentWorkflowBuilder.CreateHandoffBuilderWith(writer).WithHandoff(writer, payer).Build(),
            "concurrent" => AgentWorkflowBuilder.BuildConcurrent([writer, payer]),
            "group chat" => AgentWorkflowBuilder
                .CreateGroupChatBuilderWith(agents => new RoundRobinGroupChatManager(agents) { MaximumIterationCount = 2 })
                .AddParticipants(writer, payer)
                .Build(),
            _ => AgentWorkflowBuilder.BuildSequential(writer, payer),
        };
        return workflow.AsAIAgent();
    }

    private static AIAgent Refusing(IChatClient model) =>
        new ChatClientAgent(model).AsBuilder().Use((_, _, _, _, _) => throw new PermanentFailure("The draft breaks a rule.")).Build();

    private sealed record Order(string Id);

    private sealed class Payer(Shop shop) : IAgent<Order, string>
    {
        public async Task<string> ExecuteAsync(Order input, AgentContext context, CancellationToken cancellationToken) =>
            $"{await shop.RefundTool(context).InvokeAsync(new() { ["cents"] = 500 }, cancellationToken)}";
    }

    private sealed record Factory(string? PublishAs, Func<AgentContext, AIAgent> Make) : IAIAgentFactory
    {
        public AIAgent Create(AgentContext context) => Make(context);
    }
}
