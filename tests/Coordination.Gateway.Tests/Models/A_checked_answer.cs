using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Models;

/// <summary>A check with each client and API. <see cref="Parity.An_agent"/> has the rules that all languages share.</summary>
[Collection(nameof(ClientCalls)), Trait("req", "UPS-02"), Trait("tier", "wide")]
public sealed class A_checked_answer(ModelHosts hosts)
{
    private static readonly ClientCall Checked = new("chat") { Checks = true };
    private static readonly Reply Wrong = Reply.Text("A wrong one");
    private static readonly Reply Right = Reply.Text("A right one");

    [Theory]
    [InlineData("python", false), InlineData("typescript", false), InlineData("typescript", true)]
    public async Task Reaches_the_agent_only_after_it_has_passed(string sdk, bool usesAiSdk)
    {
        var host = await hosts.OfAsync(sdk);
        foreach (var route in (string[])["chat", "responses", "messages"])
        foreach (var streams in (bool[])[false, true])
        {
            var outcome = await host.CallAsync(Checked with { Route = route, Streams = streams, UsesAiSdk = usesAiSdk }, Wrong, Right);

            outcome.Answer!.ShouldContain("right");
            outcome.Answer!.ShouldNotContain("wrong");
            outcome.Requests.Length.ShouldBe(2, $"{route} {streams}");
            outcome.Requests[1].UserTexts[^1].ShouldBe("This answer was refused: first said <A wrong one>. Answer again.");
            outcome.Run.Cost.Own.Tokens.ShouldBe(240);
        }
    }

    [Theory, InlineData("python", "responses"), InlineData("typescript", "messages")]
    public async Task Is_the_text_without_reasoning_and_the_providers_own_tools(string sdk, string route)
    {
        var reply = Reply.Of(new ReasoningItem("Think."), new TextItem("A wrong "), new WebSearchItem("query"), new TextItem("one"));

        var outcome = await (await hosts.OfAsync(sdk)).CallAsync(Checked with { Route = route }, reply, Right);

        outcome.Requests[1].UserTexts[^1].ShouldContain("<A wrong one>");
    }

    [Theory, InlineData("python", "chat"), InlineData("typescript", "messages")]
    public async Task Fits_its_schema_before_the_check_sees_it(string sdk, string route)
    {
        var call = Checked with { Route = route, Parses = true };

        var outcome = await (await hosts.OfAsync(sdk)).CallAsync(call, Wrong, Reply.Text("""{"cents":4900}"""));

        outcome.Requests[1].UserTexts[^1].ShouldContain("It is not JSON.");
        outcome.Answer!.ShouldContain("4900");
    }

    [Fact]
    public async Task May_be_structured_output_in_a_forced_function()
    {
        var function = new JsonObject
        {
            ["name"] = "extract",
            ["parameters"] = new JsonObject { ["type"] = "object" },
        };
        var tool = new JsonObject { ["type"] = "function", ["function"] = function };
        var choice = JsonNode.Parse("""{"type": "function", "function": {"name": "extract"}}""");
        var call = Checked with
        {
            Body = new() { ["tools"] = new JsonArray(tool), ["tool_choice"] = choice },
        };

        var outcome = await (await hosts.OfAsync("python")).CallAsync(
            call,
            Reply.ToolCall("extract", """{"is":"wrong"}"""),
            Reply.ToolCall("extract", """{"is":"right"}""")
        );

        outcome.Requests[1].UserTexts[^1].ShouldContain("""<{"is":"wrong"}>""");
        outcome.Requests[1].AssistantTurns.ShouldBe(1);
        outcome.Answer!.ShouldContain("right");
    }

    [Theory, InlineData("chat"), InlineData("embeddings"), InlineData("count_tokens")]
    public async Task Is_no_tool_call_embedding_or_count(string route)
    {
        var reply = Reply.Of(new TextItem("A wrong one"), new ToolCallItem("pay"));

        var outcome = await (await hosts.OfAsync("typescript")).CallAsync(Checked with { Route = route }, reply);

        (outcome.Run.Status, outcome.Requests.Length).ShouldBe((RunInfo.Completed, 1));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Gets_no_repair_prompt_if_it_was_truncated(bool parses)
    {
        var call = Checked with { Backend = "chain", Parses = parses };
        var replies = (Reply[])[Reply.Truncated(parses ? """{"cents":""" : "A wrong"), Reply.Text("""{"cents":4900}""")];

        var outcome = await (await hosts.OfAsync("typescript")).CallAsync(call, replies);

        outcome.Requests.Select(request => request.Model).ShouldBe(["first", "second"]);
        outcome.Answer!.ShouldContain("4900");
    }

    [Fact]
    public async Task Is_refused_with_several_choices()
    {
        var outcome = await (await hosts.OfAsync("typescript")).CallAsync(Checked with { Body = new() { ["n"] = 2 } }, Right);

        outcome.Run.Detail!.ShouldContain("Remove 'n'");
        outcome.Requests.ShouldBeEmpty();
    }

    [Theory, InlineData("python"), InlineData("typescript")]
    public async Task Is_repaired_inside_a_read(string sdk) =>
        (await (await hosts.OfAsync(sdk)).CallAsync(Checked with { IsNested = true }, Wrong, Right)).Answer!.ShouldContain("right");

    [Theory, InlineData("python", "0.6"), InlineData("typescript", "0.5")]
    public async Task Is_repaired_and_replayed_under_earlier_defaults(string sdk, string defaults)
    {
        var host = await hosts.OfAsync(sdk, defaults);

        var (repaired, rejected) = (await host.CallAsync(Checked, Wrong, Right), await host.CallAsync(Checked, Wrong));

        repaired.Answer!.ShouldContain("right");
        (repaired.Requests.Length, rejected.Run.Reason).ShouldBe((2, ReasonCode.QualityRejected));
    }
}
