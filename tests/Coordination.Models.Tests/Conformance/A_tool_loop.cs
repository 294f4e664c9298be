using System.Collections.Concurrent;
using Coordination.Contracts;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Conformance;

[Trait("tier", "wide")]
public sealed class A_tool_loop(Installation installation) : IClassFixture<Installation>
{
    private static readonly Reply TwoCalls = Reply.Of(
        new ReasoningItem("Both."),
        new ToolCallItem("refund", """{"cents":5}"""),
        new ToolCallItem("find")
    );
    private readonly Shop shop = new();
    private readonly ConcurrentQueue<string?> cancelled = new();

    public static MatrixTheoryData<Sdk, bool> Clients => new(Sdks.All, Sdks.WholeAndStreamed);

    /// <summary>Gemini and Ollama send arguments as JSON objects, and the other formats as text.</summary>
    public static MatrixTheoryData<Sdk, bool> WithTextArguments =>
        new([Sdk.OpenAIChat, Sdk.OpenAIResponses, Sdk.Azure, Sdk.Gateway], Sdks.WholeAndStreamed);

    [Theory, MemberData(nameof(Clients))]
    public async Task Goes_on_at_any_other_provider_and_replays(Sdk first, bool isStreamed)
    {
        foreach (var second in Sdks.All)
        {
            await using var failing = Sdks.InTurn(TwoCalls, Reply.Error(ProviderError.Overloaded));
            await using var fallback = Sdks.InTurn(Reply.ToolCall("refund", """{"cents":7}"""), Reply.Text("done"));
            var context = new TestAgentContext();
            shop.Refunds.Clear();

            for (var attempt = 0; attempt < 2; attempt++, context = await context.NextAttemptAsync())
            {
                var tools = new ChatOptions { Tools = [shop.RefundTool(context), context.ReadTool(() => "found", "find")] };
                var answer = await context.ToolLoop(failing.Chat(first).Or(fallback.Chat(second, "other"))).AskAsync(isStreamed, tools);
                answer.Text.ShouldBe("done", $"{second}");
            }

            failing.Refusals.Concat(fallback.Refusals).ShouldBeEmpty($"{second}");
            shop.Refunds.ShouldBe([5, 7]);
            fallback.Requests.Count.ShouldBe(2);
            var calls = fallback.Requests[1].ToolCalls;
            calls.Select(call => call.Name).ShouldBe(["refund", "find", "refund"], $"{second}");
            calls.Zip((string[])["paid 5", "found", "paid 7"]).ShouldAllBe(pair => pair.First.Result.Contains(pair.Second));
        }
    }

    [Fact]
    public async Task Goes_on_without_thinking_at_Anthropic_if_another_model_began_it()
    {
        await using var failing = Sdks.InTurn(Reply.ToolCall("refund", """{"cents":5}"""), Reply.Error(ProviderError.Overloaded));
        await using var claude = Sdks.InTurn(Reply.Text("done"));
        var context = new TestAgentContext();
        var options = new ChatOptions
        {
            Tools = [shop.RefundTool(context)],
            Reasoning = new() { Effort = ReasoningEffort.Low },
            MaxOutputTokens = 9_000,
        };

        await context.ToolLoop(failing.Chat(Sdk.Google).Or(claude.Chat(Sdk.Anthropic))).AskAsync(isStreamed: false, options);

        claude.Requests.ShouldHaveSingleItem().Json.ContainsKey("thinking").ShouldBeFalse();
    }

    [Theory, MemberData(nameof(WithTextArguments))]
    public async Task Runs_no_tool_on_truncated_or_invalid_arguments_and_tells_the_model(Sdk sdk, bool isStreamed)
    {
        foreach (
            var (arguments, finish) in ((string, Finish)[])
                [
                    ("""{"customer": "c-1""", Finish.Truncated),
                    ("", Finish.Truncated),
                    ("", Finish.Filtered),
                    ("{customer}", Finish.Complete),
                ]
        )
        {
            var broken = Reply.Of(new TextItem("One moment."), new ToolCallItem("cancel", arguments)) with { Finish = finish };
            await using var provider = Sdks.InTurn(broken, Reply.ToolCall("cancel", """{"customer":"c-1"}"""), Reply.Text("done"));
            cancelled.Clear();

            var run = await installation.RunAsync(async context =>
                (await context.ToolLoop(provider.Chat(sdk)).AskAsync(isStreamed, Cancel())).Text
            );

            run.Status.ShouldBe("completed", run.Detail);
            cancelled.ShouldBe(["c-1"]);
            provider.Requests.Count.ShouldBe(3);
            provider.Requests[1].UserTexts[^1].ShouldContain("not valid JSON");
        }
    }

    [Theory, MemberData(nameof(Clients))]
    public async Task Of_the_agent_s_own_fails_if_the_token_limit_cuts_a_call_twice(Sdk sdk, bool isStreamed)
    {
        await using var provider = Sdks.InTurn(Reply.ToolCall("cancel") with { Finish = Finish.Truncated });
        var client = new TestAgentContext { PureTools = ["cancel"] }
            .Model(provider.Chat(sdk))
            .AsBuilder()
            .UseFunctionInvocation()
            .Build();

        var failure = await Should.ThrowAsync<EffectFailure>(client.AskAsync(isStreamed, Cancel()));

        (failure.Code, failure.ProviderCode, cancelled.Count).ShouldBe((ReasonCode.QualityRejected, "length", 0));
    }

    [Theory, MemberData(nameof(WithTextArguments))]
    public async Task Runs_a_tool_whose_arguments_are_an_empty_text(Sdk sdk, bool isStreamed)
    {
        await using var provider = Sdks.InTurn(Reply.ToolCall("cancel", ""), Reply.Text("done"));

        await new TestAgentContext().ToolLoop(provider.Chat(sdk)).AskAsync(isStreamed, Cancel());

        cancelled.ShouldBe([null]);
    }

    private ChatOptions Cancel() =>
        new() { Tools = [AIFunctionFactory.Create((string? customer = null) => cancelled.Enqueue(customer), "cancel")] };
}
