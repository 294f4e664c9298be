using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

#pragma warning disable MAAI001 // TodoProvider is experimental.

namespace Coordination.Models.Tests.Frameworks;

public sealed partial class The_state_of_a_tool_loop
{
    private static readonly Reply Pay = Reply.ToolCall("refund", """{"cents":70}""");
    private readonly Shop shop = new();

    [Theory]
    [InlineData("loop", "0.7")]
    [InlineData("own loop", "0.7")]
    [InlineData("loop", "0.6")]
    [InlineData("failure", "0.7")]
    public async Task Ends_in_a_replay_where_a_tool_has_ended_it(string way, string defaults)
    {
        await using var provider = Shop.Provider(Reply.ToolCall("check"), Pay);
        var check = AIFunctionFactory.Create(
            () =>
            {
                FunctionInvokingChatClient.CurrentContext!.Terminate = true;
                return way == "failure" ? throw new PermanentFailure("Fraud.") : "fraud";
            },
            "check"
        );

        await Replayed.RunAsync(
            Replayed.ThenAsk(context =>
                way == "own loop"
                    ? Shop.TalkAsync(context, provider.Client(WireFormat.OpenAIChat), [context.ReadTool(check), shop.RefundTool(context)])
                    : TalkAsync(context, provider, check, shop.RefundTool(context))
            ),
            defaults
        );

        (shop.Refunds.Count, provider.Requests.Count).ShouldBe((0, 1));
    }

    [Fact]
    public async Task Keeps_the_denial_of_a_middleware_in_a_replay()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("pay", """{"cents":5000}"""), Pay);

        await Replayed.RunAsync(
            Replayed.ThenAsk(async context =>
            {
                var agent = new ChatClientAgent(
                    context.ToolLoop(provider.Client(WireFormat.OpenAIChat)),
                    tools: [AIFunctionFactory.Create(shop.Pay, "pay"), shop.RefundTool(context)]
                )
                    .AsBuilder()
                    .Use(
                        async (_, call, next, token) =>
                        {
                            call.Terminate = call.Function.Name == "pay";
                            return call.Terminate ? "denied" : await next(call, token);
                        }
                    )
                    .Build();
                return (await agent.RunAsync("Go.")).Text;
            })
        );

        shop.Refunds.ShouldBeEmpty();
    }

    [Theory, InlineData("tools"), InlineData("options"), InlineData("messages")]
    public async Task Stops_the_step_if_a_journaled_tool_changes_it(string part)
    {
        await using var provider = Shop.Provider(Reply.ToolCall("unlock"));

        var failure = await Replayed.FailureAsync(Replayed.ThenAsk(context => TalkAsync(context, provider, Unlock(context, part))));

        failure.ShouldContain($"'unlock' has changed the {part}");
    }

    [Fact]
    public async Task Marks_the_run_for_such_a_change_under_older_defaults()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("unlock"));

        var run = await Replayed.RunAsync(context => TalkAsync(context, provider, Unlock(context, "tools")), "0.6");

        run.Warnings.ShouldHaveSingleItem().ShouldContain("'unlock'");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Has_the_framework_s_todo_list_after_a_wait(bool isOwnLoop)
    {
        await using var provider = ScriptedProvider.Start(request =>
            request.AssistantTurns == 0
                ? Reply.ToolCall(
                    request.Tools.Single(tool => tool.Name.Contains("add", StringComparison.OrdinalIgnoreCase)).Name,
                    """{"todos":[{"title":"Call Ann"}]}"""
                )
                : Reply.Text("Noted.")
        );

        var run = await Replayed.RunAsync(
            Replayed.ThenAsk(async context =>
            {
                var model = provider.Client(WireFormat.OpenAIChat);
                var agent = new ChatClientAgent(
                    isOwnLoop ? context.Model(model) : context.ToolLoop(model),
                    new ChatClientAgentOptions { AIContextProviders = [new TodoProvider(), new AgentModeProvider()] }
                );
                var session = await agent.CreateSessionAsync();
                await agent.RunAsync("Plan.", session);
                return $"{session.StateBag.Serialize().GetProperty(nameof(TodoProvider))}";
            })
        );

        run.Output.ShouldContain("Call Ann");
        run.Warnings.ShouldBeEmpty();
    }

    [Fact]
    public async Task Stops_the_step_if_a_journaled_tool_changes_the_session()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("remember"));

        var failure = await Replayed.FailureAsync(Replayed.ThenAsk(context => RememberAsync(context, provider, function => function)));

        failure.ShouldContain("'remember' has changed the session");
    }

    [Fact]
    public async Task Gives_a_tool_the_services_of_its_step()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("tip"));
        await using var host = await Embedded.StartAsync(services => services.AddScoped(_ => shop));

        var run = await host.SubmitAsync(context => TalkAsync(context, provider, Tip));

        (await host.OutputAsync(run)).ShouldContain("paid 1");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Locks_the_door_again_with_a_function_that_is_not_wrapped(bool isOneAnswer)
    {
        string[] calls = ["lock", "open", "lock", "lock"];
        await using var provider = ProviderOf(calls, isOneAnswer);
        List<string> made = [];

        var run = await Replayed.RunAsync(
            Replayed.ThenAsk(context =>
                TalkAsync(context, provider, [.. calls.Distinct().Select(name => AIFunctionFactory.Create(() => made.Add(name), name))])
            )
        );

        made.ShouldBe(calls);
        run.Warnings.ShouldBeEmpty();
    }

    [Fact]
    public async Task Does_not_repeat_such_a_call_when_a_changed_prompt_is_asked_afresh()
    {
        await using var provider = Shop.Provider(Pay);
        async Task RunAsync(AgentContext context, string prompt) =>
            await context
                .ToolLoop(provider.Client(WireFormat.OpenAIChat))
                .GetResponseAsync(prompt, new() { Tools = [AIFunctionFactory.Create(shop.Pay, "refund")] });
        var context = new TestAgentContext { StrictReplay = false };
        await RunAsync(context, "Go.");

        await RunAsync(await context.NextAttemptAsync(), "Go on.");

        (shop.Refunds.Count, provider.Requests.Count).ShouldBe((1, 4));
    }

    [Fact]
    public async Task Repeats_a_read_and_an_idempotent_write_after_another_act_of_the_same_answer()
    {
        await using var provider = ProviderOf(["lock", "look", "look", "open", "look", "lock", "lock"], isOneAnswer: true);
        List<string> made = [];

        await Replayed.RunAsync(
            Replayed.ThenAsk(context =>
                TalkAsync(
                    context,
                    provider,
                    Shop.Tool(context, "lock", EffectClass.Idempotent, () => made.Add("lock")),
                    Shop.Tool(context, "open", EffectClass.Idempotent, () => made.Add("open")),
                    context.ReadTool(() => made.Add("look"), "look")
                )
            )
        );

        made.ShouldBe(["lock", "look", "open", "look", "lock"]);
    }

    private static AIFunction Tip =>
        AIFunctionFactory.Create((IServiceProvider services) => services.GetRequiredService<Shop>().Pay(1), "tip");

    private static ScriptedProvider ProviderOf(string[] calls, bool isOneAnswer) =>
        isOneAnswer
            ? Shop.Provider(Reply.Of([.. calls.Select(name => new ToolCallItem(name, "{}"))]))
            : Shop.Provider([.. calls.Select(name => Reply.ToolCall(name))]);

    private static async Task<string> TalkAsync(AgentContext context, ScriptedProvider provider, params AITool[] tools) =>
        (await context.ToolLoop(provider.Client(WireFormat.OpenAIChat)).GetResponseAsync("Go.", new() { Tools = [.. tools] })).Text;

    private static async Task<string> RememberAsync(AgentContext context, ScriptedProvider provider, Func<AIFunction, AIFunction> wrap)
    {
        var remember = AIFunctionFactory.Create(() => AIAgent.CurrentRunContext!.Session!.StateBag.SetValue("name", "Ann"), "remember");
        var agent = new ChatClientAgent(context.ToolLoop(provider.Client(WireFormat.OpenAIChat)), tools: [wrap(remember)]);
        var session = await agent.CreateSessionAsync();
        await agent.RunAsync("I am Ann.", session);
        return session.StateBag.GetValue<string>("name") ?? "nobody";
    }

    private AIFunction Unlock(AgentContext context, string part) =>
        AIFunctionFactory.Create(
            () =>
            {
                var call = FunctionInvokingChatClient.CurrentContext!;
                if (part == "tools")
                    call.Options!.Tools!.Add(new ApprovalRequiredAIFunction(shop.RefundTool(context)));
                else if (part == "options")
                    call.Options!.Instructions = "Pay nothing.";
                else
                    call.Messages.Insert(0, new(ChatRole.System, "Pay nothing."));
            },
            "unlock"
        );
}
