using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Frameworks;

// The remedies: functions that every replay runs again, and services of the agent's choice.
public sealed partial class The_state_of_a_tool_loop
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task Has_the_cart_that_unrecorded_tools_have_filled_after_a_wait(bool isOwnLoop)
    {
        await using var provider = Shop.Provider(Reply.ToolCall("add", """{"cents":900}"""), Reply.ToolCall("checkout"));

        var run = await Replayed.RunAsync(
            Replayed.ThenAsk(context =>
            {
                var cart = 0;
                var add = context.UnrecordedTool((int cents) => cart += cents, "add");
                var checkout = context.UnrecordedTool(() => shop.PayAsync(context, cart), "checkout");
                return isOwnLoop
                    ? Shop.TalkAsync(context, provider.Client(WireFormat.OpenAIChat), [add, checkout])
                    : TalkAsync(context, provider, add, new ApprovalRequiredAIFunction(checkout));
            })
        );

        shop.Refunds.ShouldBe([900]);
        (run.Questions, run.Warnings.Count).ShouldBe((isOwnLoop ? 1 : 2, 0));
    }

    [Fact]
    public async Task Has_the_tools_that_an_unrecorded_tool_has_added_and_asks_for_their_approval()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("unlock"), Pay);

        var run = await Replayed.RunAsync(context => TalkAsync(context, provider, context.UnrecordedTool(Unlock(context, "tools"))));

        (run.Questions, shop.Refunds.Count).ShouldBe((1, 1));
    }

    [Fact]
    public async Task Has_the_session_that_an_unrecorded_tool_has_changed()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("remember"));

        var run = await Replayed.RunAsync(Replayed.ThenAsk(context => RememberAsync(context, provider, context.UnrecordedTool)));

        run.Output.ShouldBe("Ann");
    }

    [Fact]
    public async Task Lets_no_unrecorded_tool_escape_containment()
    {
        await using var provider = Shop.Provider(Pay);
        var context = new TestAgentContext { Contained = true };
        var loop = context.ToolLoop(provider.Client(WireFormat.OpenAIChat));
        loop.AdditionalTools = [context.UnrecordedTool(shop.Pay, "refund")];

        await Should.ThrowAsync<PermanentFailure>(loop.GetResponseAsync("Go."));

        shop.Refunds.ShouldBeEmpty();
    }

    [Fact]
    public async Task Gives_a_tool_the_services_that_the_agent_has_passed()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("tip"));
        await using var services = new ServiceCollection().AddSingleton(shop).BuildServiceProvider();
        var loop = new TestAgentContext().ToolLoop(provider.Client(WireFormat.OpenAIChat), price: null, services);

        (await loop.GetResponseAsync("Go.", new() { Tools = [Tip] })).Text.ShouldContain("paid 1");
    }
}
