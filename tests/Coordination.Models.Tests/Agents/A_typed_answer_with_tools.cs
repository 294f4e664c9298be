using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Models.Tests.Conformance;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Agents;

[Trait("req", "UPS-01")]
public sealed class A_typed_answer_with_tools
{
    public sealed record Refund([property: Description("In euro cents."), Range(0, 5_000)] int Cents);

    private const string Good = """{"cents":7}""";

    private readonly Shop shop = new();

    public static TheoryData<Sdk> EverySdk => [.. Sdks.All];

    [Theory, MemberData(nameof(EverySdk))]
    public async Task Offers_them_with_the_schema_in_the_prompt_and_without_a_response_format(Sdk sdk)
    {
        await using var provider = Server(Good);

        (await AskAsync(new TestAgentContext(), provider.Chat(sdk))).Cents.ShouldBe(7);

        shop.Refunds.ShouldBe([7]);
        provider.Requests.Count.ShouldBe(2);
        provider.Requests[0].Body.ShouldContain("Be fair.");
        provider.Requests.ShouldAllBe(request => request.Body.Contains("In euro cents."));
    }

    [Fact]
    public async Task Has_one_system_message_because_some_chat_templates_refuse_a_second()
    {
        await using var provider = Server(Good);

        await AskAsync(new TestAgentContext(), provider.Chat(Sdk.OpenAIChat));

        provider.Requests[0].Json["messages"]!.AsArray().Select(message => $"{message!["role"]}").ShouldBe(["system", "user"]);
    }

    [Theory, InlineData("I have refunded it."), InlineData("""{"amount":7}""")]
    public async Task Is_asked_for_with_the_format_and_without_tools_if_the_text_does_not_fit(string text)
    {
        await using var provider = Server(text);
        var context = new TestAgentContext { StrictReplay = true };

        for (var attempt = 0; attempt < 2; attempt++, context = await context.NextAttemptAsync())
            (await AskAsync(context, provider.Chat(Sdk.OpenAIChat))).Cents.ShouldBe(7);

        provider.Requests.Select(FormOf).ShouldBe(["tools", "tools", "format"]);
        provider.Requests[^1].ToolCalls.ShouldHaveSingleItem();
        shop.Refunds.ShouldBe([7]);
    }

    [Fact]
    public async Task In_a_code_fence_needs_no_further_call()
    {
        await using var provider = Server($"```json\n{Good}\n```\n");

        (await AskAsync(new TestAgentContext(), provider.Chat(Sdk.OpenAIChat))).Cents.ShouldBe(7);

        provider.Requests.Count.ShouldBe(2);
    }

    [Theory]
    [InlineData(true, "Done.", """{"cents":-1}""", Good)]
    [InlineData(false, "Done.", """{"cents":-1}""", """{"cents":-1}""")]
    [InlineData(false, """{"cents":-1}""", """{"cents":-1}""")]
    [InlineData(false, "Done.", "Done.")]
    public async Task Gets_one_repair_of_its_value(bool isAccepted, params string[] texts)
    {
        await using var provider = Sdks.InTurn([.. texts.Select(text => Reply.Text(text))]);

        var failure = await Record.ExceptionAsync(() => AskAsync(new TestAgentContext(), provider.Chat(Sdk.OpenAIChat)));

        (failure as EffectFailure)?.Code.ShouldBe(ReasonCode.QualityRejected);
        (failure is null, provider.Requests.Count).ShouldBe((isAccepted, texts.Length));
    }

    [Fact]
    public async Task That_the_agent_s_check_refuses_is_repaired_with_the_tools()
    {
        await using var provider = Sdks.InTurn(Reply.Text(Good), Reply.ToolCall("refund", Good), Reply.Text(Good));

        await AskAsync(new TestAgentContext(), provider.Chat(Sdk.OpenAIChat), _ => shop.Refunds.IsEmpty ? "Refund it first." : null);

        provider.Requests.Select(FormOf).ShouldBe(["tools", "tools", "tools"]);
    }

    [Fact]
    public async Task Of_a_fallback_model_begins_with_the_tools_again()
    {
        await using var first = ScriptedProvider.Start(_ => Reply.Text("No."));
        await using var second = Server(Good);

        await AskAsync(new TestAgentContext(), first.Chat(Sdk.OpenAIChat, "first").Or(second.Chat(Sdk.OpenAIChat, "second")));

        first.Requests.Concat(second.Requests).Select(FormOf).ShouldBe(["tools", "format", "tools", "tools"]);
        shop.Refunds.ShouldBe([7]);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Comes_from_a_scripted_client_that_answers_by_the_response_format(bool throwsWithoutFormat)
    {
        using var model = new ByFormat(throwsWithoutFormat);

        (await AskAsync(new TestAgentContext(), model)).Cents.ShouldBe(7);

        shop.Refunds.ShouldBe([7]);
    }

    [Fact]
    public async Task That_has_failed_is_cleared_by_another_model_s_answer()
    {
        await using var second = Server(Good);
        await using var first = ScriptedProvider.Start(_ => Reply.Text("No."));
        var context = new TestAgentContext();

        await Should.ThrowAsync<EffectFailure>(AskAsync(context, first.Chat(Sdk.OpenAIChat, "first")));
        await AskAsync(context, second.Chat(Sdk.OpenAIChat, "second"));

        context.Session.Models.HasUnanswered.ShouldBeFalse();
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Has_the_format_in_every_turn_with_the_option_and_a_step_keeps_the_form_that_it_began_with(bool option)
    {
        await using var provider = Sdks.InTurn(Reply.ToolCall("refund", Good), Reply.Text(Good));
        var journal = new MemoryJournal(TimeProvider.System);

        await AskAsync(new TestAgentContext(journal) { ResponseFormatWithTools = option }, provider.Chat(Sdk.OpenAIChat));
        var resumed = await new TestAgentContext(journal) { ResponseFormatWithTools = !option, StrictReplay = true }.NextAttemptAsync();
        await AskAsync(resumed, provider.Chat(Sdk.OpenAIChat));

        provider.Requests.Select(FormOf).ShouldBe(Enumerable.Repeat(option ? "toolsformat" : "tools", 2));
    }

    [Fact]
    public async Task Asks_once_for_an_approval_although_an_earlier_tool_of_that_name_needed_none()
    {
        await using var provider = Server(Good);
        var answers = new Dictionary<string, JsonElement>();
        var context = new TestAgentContext { StrictReplay = true, Answers = answers };

        var question = await Should.ThrowAsync<InputRequiredException>(RunAsync());
        answers[question.QuestionId] = JsonSerializer.SerializeToElement(true);
        context = await context.NextAttemptAsync();
        await RunAsync();

        shop.Refunds.ShouldBe([7]);

        async Task RunAsync()
        {
            var preview = context.ReadTool((int cents) => cents, "refund");
            var refund = context.Tool(AIFunctionFactory.Create(shop.Pay, "refund"), Shop.Refund, new ToolApproval(() => true));
            foreach (var (tool, prompt) in new[] { (preview, "Try it."), (refund, "Do it.") })
            {
                var loop = context.ToolLoop(provider.Chat(Sdk.OpenAIChat));
                await context.Ask<Refund>(loop, [new(ChatRole.User, prompt)], options: new() { Tools = [tool] });
            }
        }
    }

    /// <summary>Like llama.cpp, whose grammar for a response format allows no tool call.</summary>
    private static ScriptedProvider Server(string finalText) =>
        ScriptedProvider.Start(request =>
            request.ResponseSchema is not null ? Reply.Text(Good)
            : request.ToolCalls.Count == 0 ? Reply.ToolCall("refund", Good)
            : Reply.Text(finalText)
        );

    private static string FormOf(ModelRequest request) =>
        (request.Tools.Count > 0 ? "tools" : "") + (request.ResponseSchema is null ? "" : "format");

    private Task<Refund> AskAsync(AgentContext context, IChatClient model, Func<Refund, string?>? check = null) =>
        context.Ask(
            context.ToolLoop(model),
            [new(ChatRole.System, "Be fair."), .. Shop.Prompt],
            check,
            new() { Tools = [shop.RefundTool(context)] }
        );

    private sealed class ByFormat(bool throwsWithoutFormat) : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            AIContent answer = (options?.ResponseFormat as ChatResponseFormatJson)?.SchemaName switch
            {
                nameof(Refund) when messages.Last().Role == ChatRole.Tool => new TextContent(Good),
                nameof(Refund) => new FunctionCallContent("call", "refund", new Dictionary<string, object?> { ["cents"] = 7 }),
                _ => throwsWithoutFormat ? throw new NotSupportedException("No script.") : new TextContent("Some text."),
            };
            return Task.FromResult(new ChatResponse(new ChatMessage(ChatRole.Assistant, [answer])));
        }

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        public object? GetService(Type serviceType, object? serviceKey = null) => null;

        public void Dispose() { }
    }
}
