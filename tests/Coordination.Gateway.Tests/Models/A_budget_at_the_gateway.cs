using System.Text.Json.Nodes;
using Coordination.Contracts;
using Coordination.Testing.Providers;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Models;

[Collection(nameof(ClientCalls))]
[Trait("tier", "wide")]
public sealed class A_budget_at_the_gateway(ModelHosts hosts)
{
    private static readonly Reply Good = Reply.Text("One two");

    [Theory]
    [InlineData(
        "responses",
        """{"tools":[{"type":"namespace","name":"n","tools":[{"type":"function","name":"f","description":"TEXT"}]}],"tool_choice":{"type":"function","name":"f"}}"""
    )]
    [InlineData("responses", """{"prompt":{"id":"p","variables":{"data":"TEXT"}}}""")]
    [InlineData("responses", """{"input":"data:image/png;base64,TEXT"}""")]
    [InlineData(
        "messages",
        """{"messages":[{"role":"user","content":[{"type":"document","source":{"type":"content","content":"TEXT"}}]}]}"""
    )]
    [InlineData("embeddings", """{"input":["TEXT"]}""")]
    public async Task Counts_text_wherever_it_is(string route, string body)
    {
        var (run, requests) = await CallAsync(route, body);

        (run.Reason, requests.Length).ShouldBe((ReasonCode.BudgetExceeded, 0));
    }

    [Theory]
    [InlineData("responses", """{"input":[{"type":"computer_call_output","output":{"image_url":"data:image/png;base64,TEXT"}}]}""")]
    [InlineData("responses", """{"input":[{"type":"image_generation_call","result":"TEXT"}]}""")]
    [InlineData(
        "chat",
        """{"messages":[{"role":"user","content":[{"type":"video_url","video_url":{"url":"data:video/mp4;base64,TEXT"}}]}]}"""
    )]
    [InlineData(
        "chat",
        """{"messages":[{"role":"user","content":[{"type":"input_audio","input_audio":{"format":"wav","data":"TEXT"}}]}]}"""
    )]
    [InlineData("count_tokens", """{"system":"TEXT"}""")]
    public async Task Does_not_count_media_or_a_free_call_as_text(string route, string body) =>
        (await CallAsync(route, body)).Requests.Length.ShouldBe(1);

    [Theory]
    [InlineData("embeddings", 1_000, 100)]
    [InlineData("count_tokens", 0, 0)]
    [InlineData("input_tokens", 0, 0)]
    public async Task Knows_the_cost_of_embeddings_and_token_counts(string route, long microUsd, long tokens)
    {
        foreach (var sdk in Sdk.Names)
        {
            var (run, requests) = await (await hosts.OfAsync(sdk.Data)).CallAsync(new(route), Good);

            (run.Cost.Own, requests.Length).ShouldBe((new Spend(microUsd, tokens, Calls: 1, UnknownCalls: 0, EstimatedCalls: 0), 1));
        }
    }

    [Fact]
    public async Task Keeps_a_count_that_a_later_event_lowers()
    {
        var reply = Good with
        {
            Usage = new(50_000, 20) { CachedInput = 40_000 },
            Rewrite = json =>
                json.Contains("message_delta")
                    ? """{"type":"message_delta","delta":{"stop_reason":"end_turn"},"usage":{"input_tokens":0,"cache_read_input_tokens":0,"output_tokens":20}}"""
                    : json,
        };

        (await (await hosts.OfAsync("typescript")).CallAsync(new("messages", Streams: true), reply)).Run.Cost.Own.Tokens.ShouldBe(50_020);
    }

    [Theory]
    [InlineData("chat", "completion_tokens_details", """{"audio_tokens":9}""", "at least $0.003")]
    [InlineData("responses", "input_tokens_details", """{"cache_write_tokens_details":{"ttl_12h_tokens":9}}""", "at least $0.003")]
    [InlineData(
        "messages",
        "iterations",
        """[{"type":"compaction","input_tokens":180000,"output_tokens":2970},{"type":"message","input_tokens":100}]""",
        "$2.10"
    )]
    public async Task Follows_what_else_the_usage_reports(string route, string member, string value, string expected)
    {
        var reply = Good with { Edit = answer => answer["usage"]![member] = JsonNode.Parse(value) };

        $"{(await (await hosts.OfAsync("typescript")).CallAsync(new(route), reply)).Run.Cost.Own}".ShouldBe(expected);
    }

    [Fact]
    public async Task Marks_the_cost_of_Anthropic_s_code_execution()
    {
        var use = """{"type":"server_tool_use","id":"s","name":"bash_code_execution","input":{}}""";
        var reply = Good with { Edit = answer => answer["content"]!.AsArray().Add(JsonNode.Parse(use)) };

        $"{(await (await hosts.OfAsync("typescript")).CallAsync(new("messages"), reply)).Run.Cost.Own}".ShouldBe("at least $0.003");
    }

    private async Task<ClientOutcome> CallAsync(string route, string body)
    {
        var call = new ClientCall(route) { Body = JsonNode.Parse(body.Replace("TEXT", new string('A', 40_000)))!.AsObject() };
        var plan = Plan.Named("strict").Budget(usd: 0.2m, whenUsedUp: BudgetMode.Fail, strict: true).Step("call", "call", call);
        return await (await hosts.OfAsync("typescript")).RunAsync(plan, Good);
    }
}
