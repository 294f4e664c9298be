using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Agents;

public sealed class What_passes_through_the_journal
{
    [Theory, InlineData(WireFormat.Anthropic), InlineData(WireFormat.OpenAIResponses)]
    public async Task An_image_from_a_tool_reaches_the_model_as_an_image_also_after_a_restart(WireFormat format)
    {
        await using var provider = Shop.Provider(Reply.Of(new ToolCallItem("photo"), new ToolCallItem("wait")));
        await ResumeAsync(
            provider,
            provider.Client(format),
            context => Shop.Tool(context, "photo", EffectClass.Pure, () => new DataContent(new byte[300], "image/png"))
        );

        provider.Requests[^1].ToolCalls[0].Images.ShouldBe(1);
    }

    [Fact]
    public async Task The_providers_own_tool_items_are_in_the_next_request_also_after_a_restart()
    {
        await using var provider = Shop.Provider(
            Reply.Of(new ReasoningItem("Search."), new WebSearchItem("rates"), new ReasoningItem("Ask."), new ToolCallItem("wait"))
        );
        await ResumeAsync(provider, provider.Client(WireFormat.OpenAIResponses, settings: new() { Stateless = true }));

        provider.Requests[^1].Json["input"]!
            .AsArray()
            .Select(item => (string?)item!["type"])
            .ShouldBe(["message", "reasoning", "web_search_call", "reasoning", "function_call", "function_call_output"]);
    }

    [Fact]
    public async Task A_read_that_the_model_repeats_in_a_later_turn_is_made_again_and_recorded()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("balance"), Reply.ToolCall("balance"), Reply.ToolCall("wait"));
        var reads = 0;
        await ResumeAsync(
            provider,
            provider.Client(WireFormat.OpenAIChat),
            context => Shop.Tool(context, "balance", EffectClass.Pure, () => ++reads)
        );

        provider.Requests[^1].ToolCalls.Select(call => call.Result).ShouldBe(["1", "2", "true"]);
        provider.Requests.Count.ShouldBe(4);
    }

    [Theory, InlineData(WireFormat.OpenAIChat), InlineData(WireFormat.OpenAIResponses)]
    public async Task Arguments_with_a_doubled_member_do_not_fail_the_step(WireFormat format)
    {
        await using var provider = Shop.Provider(
            Reply.ToolCall("find", """{"id":1,"id":2,"more":{"a":1,"a":2}}"""),
            Reply.ToolCall("wait")
        );
        await ResumeAsync(provider, provider.Client(format), context => Shop.Tool(context, "find", EffectClass.Pure, (int id) => id));

        provider.Requests[^1].ToolCalls[0].Result.ShouldBe("2");
        provider.Requests.Count.ShouldBe(3);
    }

    [Fact]
    public async Task A_fresh_answer_has_the_SDKs_own_response()
    {
        await using var provider = Shop.Provider();

        (
            await new TestAgentContext().Ask(provider.Client(WireFormat.OpenAIChat), Shop.Prompt)
        ).RawRepresentation.ShouldBeOfType<OpenAI.Chat.ChatCompletion>();
    }

    /// <summary>Talks until the tool "wait" asks a person, and goes on in a second attempt.</summary>
    private static async Task ResumeAsync(ScriptedProvider provider, IChatClient model, Func<AgentContext, AITool>? tool = null)
    {
        Task<string> TalkAsync(AgentContext context) =>
            Shop.TalkAsync(
                context,
                model,
                [context.UnrecordedTool(() => context.Ask<bool>("go", "Go?"), "wait"), .. tool is null ? [] : new[] { tool(context) }]
            );
        var context = Shop.Context(out var answer);
        await Shop.SwallowAsync(() => TalkAsync(context), "");
        answer("go", true);
        await TalkAsync(await context.NextAttemptAsync());
        provider.Refusals.ShouldBeEmpty();
    }
}
