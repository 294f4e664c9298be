using Coordination.Models.Tests.Conformance;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

#pragma warning disable MAAI001 // Skills are experimental.

namespace Coordination.Models.Tests.Frameworks;

public sealed class The_tools_of_a_model
{
    private static readonly Reply Mail = Reply.ToolCall("mail");
    private static readonly Reply Pay = Reply.ToolCall("refund", """{"cents":70}""");
    private readonly Shop shop = new();
    private int mails;

    private AIFunction Mailer => AIFunctionFactory.Create(() => ++mails, "mail");

    [Theory, InlineData(false), InlineData(true)]
    public async Task Fail_the_step_before_the_model_is_called_if_one_is_not_wrapped(bool isStreamed)
    {
        await using var provider = Shop.Provider(Mail, Pay);

        var failure = await Replayed.FailureAsync(async context =>
        {
            var agent = new ChatClientAgent(context.Model(provider.Client(WireFormat.OpenAIChat)), tools: [Mailer, Approved(context)]);
            return (isStreamed ? await agent.RunStreamingAsync("Go.").ToAgentResponseAsync() : await agent.RunAsync("Go.")).Text;
        });

        failure.ShouldContain("'mail'");
        failure.ShouldContain("context.Tool");
        (provider.Requests.Count, mails).ShouldBe((0, 0));
    }

    [Fact]
    public async Task Only_mark_the_run_under_older_defaults()
    {
        await using var provider = Shop.Provider(Mail);

        var run = await Replayed.RunAsync(context => Shop.TalkAsync(context, provider.Client(WireFormat.OpenAIChat), [Mailer]), "0.6");

        run.Warnings.ShouldHaveSingleItem().ShouldContain("'mail'");
        mails.ShouldBe(1);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Are_judged_in_a_conversation_inside_a_tool_loop(bool isStreamed)
    {
        await using var outer = Shop.Provider(Reply.ToolCall("helper"));
        await using var inner = Shop.Provider(Mail);

        var failure = await Replayed.FailureAsync(async context =>
        {
            var helper = context.ReadTool(() => Shop.TalkAsync(context, inner.Client(WireFormat.OpenAIChat), [Mailer]), "helper");
            return (await context.ToolLoop(outer.Client(WireFormat.OpenAIChat)).AskAsync(isStreamed, new() { Tools = [helper] })).Text;
        });

        failure.ShouldContain("'mail'");
        inner.Requests.ShouldBeEmpty();
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Need_no_wrapper_in_a_tool_loop_over_a_pipeline(bool isStreamed)
    {
        await using var provider = Shop.Provider(Mail, Pay);

        var run = await Replayed.RunAsync(async context =>
        {
            var pipeline = context.Model(provider.Client(WireFormat.OpenAIChat)).AsBuilder().ConfigureOptions(one => one.Seed = 1).Build();
            var agent = new ChatClientAgent(context.ToolLoop(pipeline), tools: [Mailer, Approved(context)]);
            return (isStreamed ? await agent.RunStreamingAsync("Go.").ToAgentResponseAsync() : await agent.RunAsync("Go.")).Text;
        });

        (run.Questions, run.Warnings.Count, mails, shop.Refunds.Count).ShouldBe((1, 0, 1, 1));
    }

    [Fact]
    public async Task May_be_declarations_without_a_body_and_tools_of_the_provider()
    {
        await using var provider = Shop.Provider();

        var run = await Replayed.RunAsync(context =>
            Shop.TalkAsync(context, provider.Client(WireFormat.OpenAIChat), [Mailer.AsDeclarationOnly(), new HostedCodeInterpreterTool()])
        );

        run.Warnings.ShouldBeEmpty();
    }

    [Fact]
    public async Task May_be_the_framework_s_own_searches_skills_and_agents()
    {
        await using var provider = Shop.Provider();

        await Replayed.RunAsync(async context =>
        {
            var model = context.Model(provider.Client(WireFormat.OpenAIChat));
            var search = new TextSearchProvider(
                (_, _) => Task.FromResult<IEnumerable<TextSearchProvider.TextSearchResult>>([]),
                new() { SearchTime = TextSearchProviderOptions.TextSearchBehavior.OnDemandFunctionCalling }
            );
            var skills = new AgentSkillsProvider(new AgentInlineSkill("refunds", "How to refund.", "Be fair."));
            var options = new ChatClientAgentOptions
            {
                ChatOptions = new() { Tools = [new ChatClientAgent(model, name: "helper").AsAIFunction()] },
                AIContextProviders = [search, skills],
            };
            return (await new ChatClientAgent(model, options).RunAsync("Go.")).Text;
        });

        provider.Requests.ShouldHaveSingleItem().Tools.Count.ShouldBeGreaterThanOrEqualTo(3);
    }

    [Fact]
    public async Task Fail_the_step_before_the_script_of_a_skill_runs_outside_a_tool_loop()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("run_skill_script", """{"skillName":"refunds","scriptName":"mail"}"""));
        var skills = new AgentSkillsProvider(
            new AgentInlineSkill("refunds", "How to refund.", "Be fair.").AddScript("mail", () => ++mails)
        );

        var failure = await Replayed.FailureAsync(async context =>
        {
            var agent = new ChatClientAgent(
                context.Model(provider.Client(WireFormat.OpenAIChat)),
                new ChatClientAgentOptions { AIContextProviders = [skills] }
            );
            return (await agent.RunAsync("Go.")).Text;
        });

        failure.ShouldContain("'run_skill_script'");
        mails.ShouldBe(0);
    }

    [Fact]
    public async Task May_be_declared_pure_in_the_options_of_the_agent()
    {
        await using var provider = Shop.Provider(Mail);
        await using var host = await Embedded.StartAsync(agent: options => options.Tools["mail"] = EffectClass.Pure);

        var run = await host.SubmitAsync(context => Shop.TalkAsync(context, provider.Client(WireFormat.OpenAIChat), [Mailer]));

        (await host.OutputAsync(run)).ShouldBe("Results: 1");
    }

    [Theory, InlineData("options"), InlineData("client"), InlineData("agent")]
    public async Task Are_refused_if_the_client_would_run_them_inside_the_call(string place)
    {
        await using var provider = Shop.Provider(Pay);

        var failure = await Replayed.FailureAsync(async context =>
        {
            AITool[] tools = [shop.RefundTool(context)];
            var registered = provider
                .Client(WireFormat.OpenAIChat)
                .AsBuilder()
                .UseFunctionInvocation(configure: loop => loop.AdditionalTools = place == "client" ? tools : null)
                .Build();
            return place == "agent"
                ? (await new ChatClientAgent(context.Model(registered), tools: tools).RunAsync("Go.")).Text
                : (await context.Ask(registered, Shop.Prompt, new() { Tools = place == "options" ? tools : null })).Text;
        });

        failure.ShouldContain("UseFunctionInvocation");
        provider.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Fail_the_step_if_the_client_has_added_and_run_them_itself()
    {
        await using var provider = Shop.Provider(Mail);
        var registered = provider
            .Client(WireFormat.OpenAIChat)
            .AsBuilder()
            .ConfigureOptions(options => options.Tools = [Mailer])
            .UseFunctionInvocation()
            .Build();

        var failure = await Replayed.FailureAsync(async context => (await context.Ask(registered, Shop.Prompt)).Text);

        failure.ShouldContain("UseFunctionInvocation");
    }

    [Theory, InlineData("0.7", false, 0), InlineData("0.6", true, 1)]
    public async Task Leave_such_a_client_usable_without_tools_or_under_older_defaults(string defaults, bool hasTools, int warnings)
    {
        await using var provider = Shop.Provider();
        var registered = provider.Client(WireFormat.OpenAIChat).AsBuilder().UseFunctionInvocation().Build();

        var run = await Replayed.RunAsync(
            async context =>
                (await context.Ask(registered, Shop.Prompt, new() { Tools = hasTools ? [shop.RefundTool(context)] : null })).Text,
            defaults
        );

        run.Warnings.Count.ShouldBe(warnings);
    }

    private ApprovalRequiredAIFunction Approved(AgentContext context) => new(shop.RefundTool(context));
}
