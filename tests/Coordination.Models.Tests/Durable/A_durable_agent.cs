using System.Collections.Concurrent;
using Coordination.AgentFramework;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Agents.AI.Workflows;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Durable;

[Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class A_durable_agent
{
    private readonly RequestModel model = RequestModel.Obeying();
    private readonly ConcurrentQueue<string> world = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Does_not_start_with_unclassified_tools_behind_handoffs_and_sub_agents()
    {
        var problem = await RefusalAsync(
            client =>
            {
                var sub = Agent(client, "sub", Act("mail"));
                var (first, second) = (Agent(client, "first", Act("faq")), Agent(client, "second", Act("pay"), sub.AsAIFunction()));
                return AgentWorkflowBuilder.CreateHandoffBuilderWith(first).WithHandoff(first, second).Build().AsAIAgent();
            },
            options => options.Reads = ["faq"]
        );

        problem.ShouldEndWith("These tools are in none of Reads, Effects and Unrecorded: 'pay', 'mail'.");
        model.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Names_all_faults_of_its_options_at_once()
    {
        var problem = await RefusalAsync(
            client => Agent(client, "desk", Act("faq"), Act("pay"), Act("mail"), Act("ship")),
            options =>
                (options.Reads, options.Effects) = (
                    ["faq", "gone"],
                    [new("faq", EffectClass.Idempotent), new("pay"), new("mail") { Scope = ["to"] }, new("ship", EffectClass.Probed)]
                )
        );

        Assert.All(
            [
                "'faq' is listed more than once",
                "No agent has the listed tool 'gone'",
                "'pay' needs a Scope",
                "'mail' names 'to'",
                "'ship' needs a probe",
            ],
            fault => problem.ShouldContain(fault)
        );
    }

    [Fact]
    public async Task Does_not_start_under_older_defaults() =>
        (await RefusalAsync(client => Agent(client, "desk"), defaults: "0.6")).ShouldContain(
            "needs the defaults 0.7, but has the defaults 0.6"
        );

    [Fact]
    public async Task Does_not_start_with_an_agent_on_another_client_or_without_a_name()
    {
        var problem = await RefusalAsync(client =>
            AgentWorkflowBuilder.BuildSequential(Agent(model, "stray"), new ChatClientAgent(client)).AsAIAgent()
        );

        problem.ShouldContain("'stray' is not built on the client that the builder gets");
        problem.ShouldContain("has no name");
    }

    [Fact]
    public async Task Does_not_start_on_a_client_that_invokes_functions() =>
        (
            await Should.ThrowAsync<ArgumentException>(
                DurableChat.StartAsync(services =>
                    services.AddDurableAgent("desk", new FunctionInvokingChatClient(model), client => Agent(client, "desk"))
                )
            )
        ).Message.ShouldContain("without UseFunctionInvocation");

    [Fact]
    public async Task Refuses_a_tool_of_a_context_provider_before_its_model_is_called()
    {
        await using var host = await StartAsync(client => new ChatClientAgent(
            client,
            new ChatClientAgentOptions { AIContextProviders = [new Offering(Act("late"))] }
        ));

        (await host.RunAsync("late:1")).Detail.ShouldNotBeNull().ShouldContain("'late'");

        model.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Needs_no_entry_for_the_frameworks_own_tools()
    {
#pragma warning disable MAAI001
        await using var host = await StartAsync(client => new ChatClientAgent(
            client,
            new ChatClientAgentOptions { AIContextProviders = [new TodoProvider()] }
        ));
#pragma warning restore MAAI001

        await host.SendAsync("Hello").TextAsync();

        model.Requests.First().Options!.Tools.ShouldNotBeEmpty();
    }

    [Fact]
    public async Task Stops_if_another_loop_has_called_a_tool()
    {
        await using var host = await StartAsync(
            client => Agent(new FunctionInvokingChatClient(new FunctionInvokingChatClient(client)), "desk", Act("faq")),
            options => options.Reads = ["faq"]
        );

        (await host.RunAsync("faq:1")).Detail.ShouldNotBeNull().ShouldContain("'faq' is called by another loop");
    }

    [Fact]
    public async Task Keeps_the_applications_own_invoker_and_services()
    {
        await using var services = new ServiceCollection().AddSingleton("a service").BuildServiceProvider();
        var tool = AIFunctionFactory.Create((IServiceProvider given) => given.GetService<string>(), "faq");
        await using var host = await StartAsync(
            client =>
                Agent(
                    new FunctionInvokingChatClient(client, null, services)
                    {
                        FunctionInvoker = async (call, token) => $"{await call.Function.InvokeAsync(call.Arguments, token)}!",
                    },
                    "desk",
                    tool
                ),
            options => options.Reads = ["faq"]
        );

        (await host.RunAsync("faq").TextAsync()).ShouldBe("[a service!]");
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Asks_for_the_approval_that_a_sub_agent_needs(bool isApproved)
    {
        await using var host = await StartAsync(
            client => Agent(client, "desk", Agent(Copying(client), "sub", new ApprovalRequiredAIFunction(Act("pay"))).AsAIFunction()),
            options => options.Effects = [new("pay")]
        );

        var text = await host.RunAsync("sub:pay:7", _ => isApproved).TextAsync();

        text.ShouldContain(isApproved ? "pay 7" : "rejected");
        world.ShouldBe(isApproved ? ["pay 7"] : []);
    }

    [Fact]
    public async Task With_middleware_asks_once_for_an_approval_that_follows_a_sub_agent()
    {
        await using var host = await StartAsync(
            client =>
                Agent(client, "desk", Agent(client, "sub").AsAIFunction(), new ApprovalRequiredAIFunction(Act("pay")))
                    .AsBuilder()
                    .Use((_, call, next, token) => next(call, token))
                    .Build(),
            options => options.Effects = [new("pay")]
        );
        var questions = 0;

        await host.RunAsync("sub:Hello pay:7", _ => ++questions > 0).TextAsync();

        (questions, world.Count).ShouldBe((1, 1));
    }

    [Fact]
    public async Task Stops_if_a_sub_agents_request_for_approval_is_dropped()
    {
        await using var host = await StartAsync(
            client =>
            {
                var sub = Agent(Copying(client), "sub", new ApprovalRequiredAIFunction(Act("pay")));
                return Agent(client, "desk", AIFunctionFactory.Create(async (string query) => (await sub.RunAsync(query)).Text, "ask"));
            },
            options => (options.Effects, options.Unrecorded) = ([new("pay")], ["ask"])
        );

        (await host.RunAsync("ask:pay:7")).Detail.ShouldNotBeNull().ShouldContain("request to approve 'pay' was dropped");
    }

    [Fact]
    public async Task Names_the_agent_of_each_call()
    {
        var context = new TestAgentContext { Defaults = "0.7" };

        await ExecuteAsync(
            context,
            "sub:faq:1",
            client => Agent(client, "desk", Agent(client, "sub", Act("faq")).AsAIFunction()),
            options => options.Reads = ["faq"]
        );

        HistoryWriter
            .Read((await context.NextAttemptAsync()).Session.Resumed)
            .OfType<Request>()
            .Select(request => request.Agent)
            .ShouldBe(["desk", "sub", "sub", "sub", "desk"]);
    }

    [Fact]
    public async Task Turns_the_requests_of_a_workflow_into_typed_questions()
    {
        await using var host = await StartAsync(_ =>
        {
            var (port, buyer) = (RequestPort.Create<Offer, int>("price"), new Buyer());
            return new WorkflowBuilder(buyer)
                .AddEdge(buyer, port)
                .AddEdge(port, buyer)
                .WithOutputFrom(buyer)
                .Build()
                .AsAIAgent(includeWorkflowOutputsInResponse: true);
        });
        List<OpenQuestion> asked = [];

        var text = await host.SendAsync("a lamp", Answer).TextAsync();

        text.ShouldBe("Bought for 10.");
        asked
            .Select(question => question.Subject!.Value.GetProperty("item").GetString())
            .ShouldBe(["a lamp", "a cheaper one", "a cheaper one"]);
        (await host.SendAsync("a vase", _ => 5).TextAsync()).ShouldBe("Bought for 5.");

        object Answer(OpenQuestion question)
        {
            asked.Add(question);
            return 40 - (10 * asked.Count);
        }
    }

    [Fact]
    public async Task Has_the_structured_answer_as_its_output()
    {
        var options = new ChatClientAgentOptions { ChatOptions = new() { ResponseFormat = ChatResponseFormat.Json } };
        var json = new RequestModel(_ => [new TextContent("""{"seat":"2A"}""")]);
        await using var host = await DurableChat.StartAsync(services =>
            services.AddDurableAgent("desk.v1", json, client => new ChatClientAgent(client, options))
        );

        (await host.RunAsync("Which?")).Outputs.Single().Value.GetProperty("output").GetProperty("seat").GetString().ShouldBe("2A");
    }

    [Fact]
    public async Task Keeps_the_current_agent_over_a_restart_and_begins_again_if_the_workflow_has_changed()
    {
        var hasThird = false;
        await using var host = await StartAsync(client =>
        {
            var first = Agent(client, "first");
            AIAgent[] others = [Agent(client, "second"), .. hasThird ? [Agent(client, "third")] : (AIAgent[])[]];
            return AgentWorkflowBuilder
                .CreateHandoffBuilderWith(first)
                .WithHandoffs(first, others)
                .EnableReturnToPrevious()
                .Build()
                .AsAIAgent();
        });
        await host.SendAsync("handoff_to_1").TextAsync();
        await host.RestartAsync();

        await host.SendAsync("Again").TextAsync();
        model.Requests.Last().Options!.Instructions.ShouldStartWith("second");

        hasThird = true;
        var run = await host.SendAsync("Once more");
        (run.Status, run.Marks.Count).ShouldBe(("completed", 1), run.Detail);
        model.Requests.Last().Text.ShouldContain("Again");
        model.Requests.Last().Messages.Count(message => message.Role == ChatRole.User && message.AuthorName is null).ShouldBe(3);
        await host.SendAsync("And on").TextAsync();
    }

    [Fact]
    public async Task Stores_only_the_last_checkpoint_of_a_workflow()
    {
        var context = new TestAgentContext { Defaults = "0.7" }.InConversation();

        await ExecuteAsync(
            context,
            "Hello",
            client => AgentWorkflowBuilder.BuildSequential(Agent(client, "first"), Agent(client, "second")).AsAIAgent()
        );

        context.NextTurn().Conversation.Notes.Session!.Value.GetRawText().Split("\"stepNumber\"").Length.ShouldBe(2);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Tells_its_model_what_a_failed_turn_has_done(bool isWorkflow)
    {
        var failing = new RequestModel(request =>
            request.Messages[^1].Role == ChatRole.Tool
                ? throw new PermanentFailure("Refused.")
                : model.GetResponseAsync(request.Messages, request.Options).Result.Messages[0].Contents
        );
        await using var host = await DurableChat.StartAsync(services =>
            services.AddDurableAgent(
                "desk",
                failing,
                client =>
                    isWorkflow
                        ? AgentWorkflowBuilder.BuildSequential(Agent(client, "desk", Act("pay"))).AsAIAgent()
                        : Agent(client, "desk", Act("pay")),
                options => options.Effects = [new("pay") { Scope = ["query"] }]
            )
        );
        await host.SendAsync("Hello").TextAsync();
        (await host.SendAsync("pay:7")).Status.ShouldBe("failed");

        await host.SendAsync("Well?").TextAsync();

        var prompt = failing.Requests.Last().Text;
        Assert.All(["Hello", "pay:7", "pay 7", "Well?"], part => prompt.Split(part).Length.ShouldBe(2, prompt));
    }

    [Fact]
    public async Task Leaves_the_applications_objects_as_they_work_without_a_worker()
    {
        AITool[] tools = [AIFunctionFactory.Create((string query) => Record(DurableAgent.CurrentKey()), "pay")];
        var (function, options) = (
            tools[0],
            new ChatClientAgentOptions
            {
                Name = "sub",
                ChatOptions = new() { Tools = tools },
            }
        );
        AIAgent Build(IChatClient client) => Agent(client, "desk", new ChatClientAgent(client, options).AsAIFunction());
        await using var host = await StartAsync(Build, durable => durable.Effects = [new("pay", EffectClass.Keyed) { Scope = ["query"] }]);
        var run = await host.RunAsync("sub:pay:7");

        await Build(model).RunAsync("sub:pay:7", cancellationToken: Token);
        await Build(model).RunAsync("sub:pay:7", cancellationToken: Token);

        options.ChatOptions.Tools.ShouldHaveSingleItem().ShouldBeSameAs(function);
        world.Distinct().Count().ShouldBe(3);
        (await host.JournalAsync(run.RunId, "effect_key")).Intersect(world).ShouldBe([world.First()]);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Streams_into_the_live_feed_only_if_it_is_asked_to(bool streams)
    {
        var context = new TestAgentContext { Defaults = "0.7" };

        await ExecuteAsync(context, "Hello", client => Agent(client, "desk"), options => options.Stream = streams);

        model.Requests.ShouldHaveSingleItem().IsStreamed.ShouldBe(streams);
        context.Published.GetValueOrDefault("text").ShouldBe(streams ? "[]" : null);
    }

    [Fact]
    public async Task Of_the_manual_asks_before_it_refunds()
    {
        await using var host = await DurableChat.StartAsync(services =>
        {
            services.AddDurableAgent(
                "desk",
                model,
                BuildDesk,
                tools =>
                {
                    tools.Reads = ["find"];
                    tools.Effects = [new("refund", EffectClass.Keyed)];
                }
            );
        });

        (await host.SendAsync("find:7 refund:7").TextAsync()).ShouldBe("[find 7|refund 7]");

        AIAgent BuildDesk(IChatClient client) => Agent(client, "desk", Act("find"), new ApprovalRequiredAIFunction(Act("refund")));
    }

    private async Task ExecuteAsync(
        AgentContext context,
        string prompt,
        Func<IChatClient, AIAgent> build,
        Action<DurableAgentOptions>? configure = null
    )
    {
        await using var services = new ServiceCollection().AddDurableAgent("desk", model, build, configure).BuildServiceProvider();
        await services
            .GetRequiredService<AgentRegistration>()
            .Adapter.ExecuteAsync(services, WholeJson.Of(new DurableAgentInput(prompt)), context, Token);
    }

    private static ChatClientAgent Agent(IChatClient client, string name, params AITool[] tools) =>
        new(client, $"{name}.", name, tools: tools);

    private static IChatClient Copying(IChatClient client) =>
        client.AsBuilder().ConfigureOptions(options => options.Temperature = 0).Build();

    private AIFunction Act(string name) => AIFunctionFactory.Create((string query) => Record($"{name} {query}"), name);

    private string Record(string act)
    {
        world.Enqueue(act);
        return act;
    }

    private Task<Embedded> StartAsync(
        Func<IChatClient, AIAgent> build,
        Action<DurableAgentOptions>? configure = null,
        string defaults = "0.7"
    ) => DurableChat.StartAsync(services => services.AddDurableAgent("desk", model, build, configure), defaults);

    private async Task<string> RefusalAsync(
        Func<IChatClient, AIAgent> build,
        Action<DurableAgentOptions>? configure = null,
        string defaults = "0.7"
    ) => (await Should.ThrowAsync<InvalidOperationException>(StartAsync(build, configure, defaults))).Message;

    private sealed record Offer(string Item);

    private sealed class Offering(AITool tool) : AIContextProvider
    {
        protected override ValueTask<AIContext> ProvideAIContextAsync(
            InvokingContext context,
            CancellationToken cancellationToken = default
        ) => new(new AIContext { Tools = [tool] });
    }

    private sealed class Buyer() : ChatProtocolExecutor("buyer", new() { AutoSendTurnToken = false })
    {
        protected override ProtocolBuilder ConfigureProtocol(ProtocolBuilder protocolBuilder) =>
            base.ConfigureProtocol(protocolBuilder)
                .ConfigureRoutes(routes =>
                    routes.AddHandler<int>(
                        (price, context, token) =>
                            price > 10
                                ? context.SendMessageAsync(new Offer("a cheaper one"), token)
                                : context.YieldOutputAsync($"Bought for {price}.", token)
                    )
                )
                .SendsMessage<Offer>()
                .YieldsOutput<string>();

        protected override ValueTask TakeTurnAsync(
            List<ChatMessage> messages,
            IWorkflowContext context,
            bool? emitEvents,
            CancellationToken cancellationToken = default
        ) => context.SendMessageAsync(new Offer(messages[^1].Text), cancellationToken);
    }
}
