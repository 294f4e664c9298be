using System.ClientModel;
using Anthropic.Exceptions;
using Coordination.Testing.Providers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Provider;

/// <summary>The scripted provider's answers, as the real SDKs read them.</summary>
public sealed class ConversationTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private static readonly WebSource Source = new("https://example.com/stock", "Stock");
    private static readonly DataContent Image = new(new byte[] { 1, 2, 3 }, "image/png");

    public static TheoryData<WireFormat> Formats => [.. ScriptedProvider.Formats];

    public static TheoryData<WireFormat, bool> Clients =>
        new()
        {
            { WireFormat.OpenAIChat, false },
            { WireFormat.OpenAIResponses, false },
            { WireFormat.OpenAIResponses, true },
            { WireFormat.Anthropic, false },
        };

    [Theory, MemberData(nameof(Clients))]
    public async Task A_tool_loop_with_reasoning_and_hosted_tools_is_accepted(WireFormat format, bool stateless)
    {
        await using var provider = ScriptedProvider.Start(Research);

        var response = await Loop(provider, format, stateless);

        provider.Refusals.ShouldBeEmpty();
        response.Messages[^1].Text.ShouldBe("In stock.");
        provider.Requests.Select(request => request.AssistantTurns).ShouldBe([0, 1, 2]);
        var last = provider.Requests[^1];
        (last.Model, last.System, last.UserImages).ShouldBe(("model-1", "Be brief.", 1));
        last.UserTexts.ShouldBe(["Is it in stock?"]);
        last.Tools.Select(tool => tool.Name).ShouldBe(["stock", "photo"]);
        last.Tools[0].Schema!["properties"]!["item"].ShouldNotBeNull();
        last.ToolCalls.Select(call => call.Name).ShouldBe(["stock", "stock", "photo"]);
        last.ToolCalls[1].Arguments.ShouldContain("bolt");
        last.ToolCalls[1].Result.ShouldContain("7 of bolt");
        last.ToolCalls[2].Images.ShouldBe(format == WireFormat.OpenAIChat ? 0 : 1);
    }

    [Theory, MemberData(nameof(Clients))]
    public async Task Two_providers_answer_the_same_conversation_with_the_same_bytes(WireFormat format, bool stateless)
    {
        async Task<List<string>> Answers(string unit)
        {
            await using var provider = ScriptedProvider.Start(Research);
            var recorder = new Recorder();
            await Loop(provider, format, stateless, recorder, unit);
            return recorder.Bodies;
        }

        var first = await Answers("of");

        first.Count.ShouldBe(3);
        (await Answers("of")).ShouldBe(first);
        (await Answers("boxes of")).ShouldBe(first, "the wording of a tool's result changes no id");
    }

    [Fact]
    public async Task Stored_conversations_that_differ_only_in_tool_results_stay_apart()
    {
        await using var provider = ScriptedProvider.Start(Research);

        await Loop(provider, WireFormat.OpenAIResponses, stateless: false);
        await Loop(provider, WireFormat.OpenAIResponses, stateless: false, unit: "boxes of");

        provider.Requests[^1].Json.ShouldContainKey("previous_response_id");
        provider.Requests[^1].ToolCalls[0].Result.ShouldContain("7 boxes of nut");
    }

    [Theory, MemberData(nameof(Formats))]
    public async Task Structured_output_is_accepted_for_a_record_and_a_list(WireFormat format)
    {
        await using var provider = ScriptedProvider.Start(request =>
            Reply.Text(request.ResponseSchema!["properties"]!["data"] is null ? """{"score":3}""" : """{"data":[{"score":4}]}""")
        );
        var client = provider.Client(format);

        (await client.GetResponseAsync<Verdict>("Judge.")).Result.ShouldBe(new Verdict(3));
        (await client.GetResponseAsync<List<Verdict>>("Judge.")).Result.ShouldBe([new Verdict(4)]);

        provider.Requests[0].ResponseSchemaName.ShouldBe(format == WireFormat.Anthropic ? null : "Verdict");
    }

    [Theory, MemberData(nameof(Formats))]
    public async Task The_answer_has_its_model_usage_and_citations(WireFormat format)
    {
        var reply = Reply.Of(new TextItem("Yes.") { Citations = [Source] }) with
        {
            Model = "model-2025-04-14",
            Usage = new(1000, 50) { CachedInput = 900, CacheCreation = 40 },
        };

        var response = await Answer(format, reply);

        response.ModelId.ShouldBe("model-2025-04-14");
        (response.Usage!.InputTokenCount, response.Usage.CachedInputTokenCount, response.Usage.OutputTokenCount).ShouldBe((1000, 900, 50));
        var citation = response.Messages[0].Contents[0].Annotations.ShouldHaveSingleItem().ShouldBeOfType<CitationAnnotation>();
        citation.Url.ShouldBe(new Uri(Source.Url));
    }

    [Theory, MemberData(nameof(Formats))]
    public async Task Truncated_filtered_and_refused_answers_say_so(WireFormat format)
    {
        var truncated = await Answer(format, Reply.Truncated("{\"sco"));
        var filtered = await Answer(format, Reply.Filtered());
        var refused = await Answer(format, Reply.Refusal("I cannot help."));

        (truncated.Text, truncated.FinishReason).ShouldBe(("{\"sco", ChatFinishReason.Length));
        filtered.FinishReason.ShouldBe(ChatFinishReason.ContentFilter);
        if (format == WireFormat.Anthropic)
            refused.FinishReason.ShouldBe(ChatFinishReason.ContentFilter);
        else
            refused.Messages[0].Contents.OfType<ErrorContent>().ShouldHaveSingleItem().Message.ShouldBe("I cannot help.");
    }

    [Theory]
    [InlineData(ProviderError.QuotaExhausted, 429, "insufficient_quota", 400, "credit balance is too low")]
    [InlineData(ProviderError.RateLimited, 429, "rate_limit_exceeded", 429, "rate_limit_error")]
    [InlineData(ProviderError.ContextTooLong, 400, "context_length_exceeded", 400, "prompt is too long")]
    [InlineData(ProviderError.ModelNotFound, 404, "model_not_found", 404, "not_found_error")]
    [InlineData(ProviderError.ServerError, 500, "server_error", 500, "api_error")]
    [InlineData(ProviderError.Overloaded, 503, "overloaded", 529, "overloaded_error")]
    public async Task An_error_has_each_providers_status_and_body(
        ProviderError error,
        int openAIStatus,
        string openAIText,
        int anthropicStatus,
        string anthropicText
    )
    {
        await using var provider = ScriptedProvider.Start(_ => Reply.Error(error));

        foreach (var format in new[] { WireFormat.OpenAIChat, WireFormat.OpenAIResponses })
        {
            var openAI = await Should.ThrowAsync<ClientResultException>(() => provider.Client(format).GetResponseAsync("Hello."));
            openAI.Status.ShouldBe(openAIStatus);
            openAI.GetRawResponse()!.Content.ToString().ShouldContain(openAIText);
        }
        var anthropic = await Assert.ThrowsAnyAsync<AnthropicApiException>(() =>
            provider.Client(WireFormat.Anthropic).GetResponseAsync("Hello.")
        );
        ((int)anthropic.StatusCode).ShouldBe(anthropicStatus);
        anthropic.ResponseBody.ShouldContain(anthropicText);
        provider.Requests.Count.ShouldBe(3, "the SDKs do not retry by default");
        provider.Refusals.ShouldBeEmpty();
    }

    [Theory, MemberData(nameof(Formats))]
    public async Task An_sdk_with_retries_tries_again_after_a_rate_limit(WireFormat format)
    {
        var calls = 0;
        await using var provider = ScriptedProvider.Start(_ =>
            Interlocked.Increment(ref calls) == 1 ? Reply.Error(ProviderError.RateLimited, TimeSpan.FromSeconds(1)) : Reply.Text("Now.")
        );
        var recorder = new Recorder();

        var response = await provider.Client(format, settings: new() { Retries = 1, Handler = recorder }).GetResponseAsync("Hello.");

        response.Text.ShouldBe("Now.");
        recorder.RetryAfter.ShouldBe([TimeSpan.FromSeconds(1), null]);
    }

    [Theory, MemberData(nameof(Formats))]
    public async Task A_waiting_script_blocks_no_other_and_is_cancelled_with_its_caller(WireFormat format)
    {
        TaskCompletionSource entered = new(),
            cancelled = new();
        await using var provider = ScriptedProvider.Start(
            async (request, token) =>
            {
                if (request.UserTexts[0] == "Wait.")
                {
                    _ = token.Register(cancelled.SetResult);
                    entered.SetResult();
                    await Task.Delay(Timeout.Infinite, token);
                }
                return Reply.Text("Done.");
            }
        );
        var client = provider.Client(format);
        using var caller = new CancellationTokenSource();

        var waiting = client.GetResponseAsync("Wait.", cancellationToken: caller.Token);
        await entered.Task.WaitAsync(Deadline);
        (await client.GetResponseAsync("Go.").WaitAsync(Deadline)).Text.ShouldBe("Done.");
        await caller.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await cancelled.Task.WaitAsync(Deadline);
        provider.ScriptErrors.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_script_that_throws_tells_the_client_why()
    {
        await using var provider = ScriptedProvider.Start(_ => throw new InvalidOperationException("No such turn."));

        var error = await Should.ThrowAsync<ClientResultException>(() => provider.Client(WireFormat.OpenAIChat).GetResponseAsync("Hello."));

        error.Message.ShouldContain("No such turn.");
        provider.ScriptErrors.ShouldHaveSingleItem();
    }

    private static Reply Research(ModelRequest request) =>
        request.AssistantTurns switch
        {
            0 => Reply.Of(
                new ReasoningItem("Search first."),
                new WebSearchItem("nuts") { Results = [Source] },
                new RedactedReasoningItem(),
                new CodeInterpreterItem("print(7)", "7"),
                new TextItem("The shop lists it.") { Citations = [Source] },
                new ToolCallItem("stock", """{"item":"nut"}"""),
                new ToolCallItem("stock", """{"item":"bolt"}""")
            ),
            1 => Reply.Of(new ReasoningItem("Look at it."), new ToolCallItem("photo")),
            _ => Reply.Text("In stock."),
        };

    private static async Task<ChatResponse> Loop(
        ScriptedProvider provider,
        WireFormat format,
        bool stateless,
        Recorder? recorder = null,
        string unit = "of"
    )
    {
        using var client = new FunctionInvokingChatClient(
            provider.Client(format, "model-1", new() { Stateless = stateless, Handler = recorder })
        );
        return await client.GetResponseAsync(
            new ChatMessage(ChatRole.User, [new TextContent("Is it in stock?"), Image]),
            new ChatOptions
            {
                Instructions = "Be brief.",
                Tools =
                [
                    AIFunctionFactory.Create((string item) => $"7 {unit} {item}", "stock"),
                    AIFunctionFactory.Create(() => Image, "photo"),
                    new HostedWebSearchTool(),
                ],
            }
        );
    }

    private static async Task<ChatResponse> Answer(WireFormat format, Reply reply)
    {
        await using var provider = ScriptedProvider.Start(_ => reply);
        return await provider.Client(format).GetResponseAsync("Hello.");
    }

    public sealed record Verdict(int Score);

    private sealed class Recorder : DelegatingHandler
    {
        public List<string> Bodies { get; } = [];

        public List<TimeSpan?> RetryAfter { get; } = [];

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = await base.SendAsync(request, cancellationToken);
            Bodies.Add(await response.Content.ReadAsStringAsync(cancellationToken));
            RetryAfter.Add(response.Headers.RetryAfter?.Delta);
            return response;
        }
    }
}
