using System.ClientModel;
using System.Text.Json.Nodes;
using Anthropic.Exceptions;
using Coordination.Testing.Providers;
using Microsoft.Extensions.AI;

namespace Coordination.Models.Tests.Provider;

/// <summary>
/// One case for each rule of the scripted provider. The SDKs prevent many of these mistakes,
/// so each case changes one value of a valid request after the SDK has written it.
/// </summary>
public sealed class RefusalTests
{
    private const WireFormat Chat = WireFormat.OpenAIChat;
    private const WireFormat Responses = WireFormat.OpenAIResponses;
    private const WireFormat Claude = WireFormat.Anthropic;
    private const string Chars65 = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";
    private const string? Removed = null;

    [Theory]
    // messages: user, assistant with a call, tool result
    [InlineData(Chat, "schema-root", "response_format/json_schema/schema/type", """["object","null"]""")]
    [InlineData(Chat, "schema-root", "tools/0/function/parameters/type", "\"string\"")]
    [InlineData(Chat, "schema-name", "response_format/json_schema/name", "\"List`1\"")]
    [InlineData(Chat, "schema-name-length", "response_format/json_schema/name", $"\"{Chars65}\"")]
    [InlineData(Chat, "function-name", "tools/0/function/name", "\"stock@1\"")]
    [InlineData(Chat, "function-name-length", "tools/0/function/name", $"\"{Chars65}\"")]
    [InlineData(Chat, "array-items", "tools/0/function/parameters/properties/item/type", "\"array\"")]
    [InlineData(
        Chat,
        "strict-additional-properties",
        "response_format/json_schema/schema/properties/score",
        """{"type":["object","null"]}"""
    )]
    [InlineData(Chat, "strict-required", "tools/0/function/parameters/required", "[]")]
    [InlineData(Chat, "call-without-result", "messages/2", Removed)]
    [InlineData(Chat, "result-without-call", "messages/1", Removed)]
    [InlineData(Chat, "image-role", "messages/2/content", """[{"type":"image_url","image_url":{"url":"data:image/png;base64,AQID"}}]""")]
    // input: user, reasoning, web search, reasoning, call, result
    [InlineData(Responses, "schema-root", "text/format/schema/type", "\"array\"")]
    [InlineData(Responses, "schema-name", "text/format/name", "\"List`1\"")]
    [InlineData(Responses, "function-name", "tools/0/name", "\"stock@1\"")]
    [InlineData(Responses, "strict-required", "text/format/schema/required", "[]")]
    [InlineData(Responses, "strict-additional-properties", "tools/0/parameters/additionalProperties", Removed)]
    [InlineData(Responses, "previous-response", "previous_response_id", "\"resp_unknown\"")]
    [InlineData(Responses, "item-reference", "input/1/encrypted_content", Removed, 404)]
    [InlineData(Responses, "item-reference", "input/2", """{"type":"item_reference","id":"ws_unknown"}""", 404)]
    [InlineData(Responses, "encrypted-content", "input/1/encrypted_content", "\"changed\"")]
    [InlineData(Responses, "reasoning-following-item", "input/2", Removed)]
    [InlineData(Responses, "call-without-result", "input/5", Removed)]
    [InlineData(Responses, "result-without-call", "input/5/call_id", "\"call_unknown\"")]
    [InlineData(Responses, "assistant-content", "input/0", """{"role":"assistant","content":[{"type":"input_image"}]}""")]
    // messages: user, assistant that starts with thinking, tool result
    [InlineData(Claude, "max-tokens", "max_tokens", Removed)]
    [InlineData(Claude, "thinking-budget", "max_tokens", "1024")]
    [InlineData(Claude, "function-name", "tools/0/name", "\"stock@1\"")]
    [InlineData(Claude, "function-name-length", "tools/0/name", $"\"{Chars65}{Chars65}\"")]
    [InlineData(Claude, "schema-root", "tools/0/input_schema/type", """["object","null"]""")]
    [InlineData(Claude, "schema-root-union", "tools/0/input_schema/anyOf", "[]")]
    [InlineData(Claude, "strict-additional-properties", "output_config/format/schema/additionalProperties", Removed)]
    [InlineData(Claude, "strict-additional-properties", "tools/0", """{"name":"stock","strict":true,"input_schema":{"type":"object"}}""")]
    [InlineData(Claude, "schema-bounds", "output_config/format/schema/properties/score/minimum", "1")]
    [InlineData(Claude, "schema-min-items", "output_config/format/schema/properties/score", """{"type":"array","minItems":2}""")]
    [InlineData(Claude, "empty-text", "messages/0/content", """[{"type":"text","text":""}]""")]
    [InlineData(Claude, "image-role", "messages/1/content/1", """{"type":"image"}""")]
    [InlineData(Claude, "thinking-signature", "messages/1/content/0/thinking", "\"Other thoughts.\"")]
    [InlineData(Claude, "thinking-signature", "messages/1/content/0/signature", Removed)]
    [InlineData(Claude, "redacted-thinking", "messages/1/content/0", """{"type":"redacted_thinking","data":"changed"}""")]
    [InlineData(Claude, "thinking-first", "messages/1/content/0", """{"type":"text","text":"One moment."}""")]
    [InlineData(
        Claude,
        "server-result-without-call",
        "messages/1/content/0",
        """{"type":"web_search_tool_result","tool_use_id":"srvtoolu_unknown"}"""
    )]
    [InlineData(Claude, "call-without-result", "messages/2", Removed)]
    [InlineData(Claude, "result-without-call", "messages/1", Removed)]
    [InlineData(Claude, "results-first", "messages/2/content/+", """{"type":"text","text":"Here it is."}""")]
    public async Task A_request_that_breaks_a_rule_is_refused(WireFormat format, string rule, string path, string? value, int status = 400)
    {
        await using var provider = ScriptedProvider.Start(Script);
        var editor = new Editor();
        var send = await SecondTurn(provider, format, editor);
        editor.Body = body => Change(body, path, value);

        var error = await Assert.ThrowsAnyAsync<Exception>(send);

        var refusal = provider.Refusals.ShouldHaveSingleItem(error.ToString());
        refusal.Rule.ShouldBe(rule);
        provider.Requests[^1].Refusal.ShouldBe(refusal);
        Received(error).ShouldBe((status, refusal.Message));
    }

    [Theory, InlineData(Chat), InlineData(Responses), InlineData(Claude)]
    public async Task A_request_without_an_api_key_is_refused(WireFormat format)
    {
        await using var provider = ScriptedProvider.Start(Script);
        var client = provider.Client(format, settings: new() { Handler = new Editor { RemoveKey = true } });

        var error = await Assert.ThrowsAnyAsync<Exception>(() => client.GetResponseAsync("Hello."));

        Received(error).ShouldBe((401, provider.Refusals.ShouldHaveSingleItem().Message));
    }

    private static Reply Script(ModelRequest request) =>
        request.AssistantTurns == 0
            ? Reply.Of(
                new ReasoningItem("Search."),
                new WebSearchItem("nuts"),
                new RedactedReasoningItem(),
                new ToolCallItem("stock", """{"item":"nut"}""")
            )
            : Reply.Text("""{"score":1}""");

    /// <summary>Sends two valid turns and returns a function that sends the second again.</summary>
    private static async Task<Func<Task>> SecondTurn(ScriptedProvider provider, WireFormat format, Editor editor)
    {
        var client = provider.Client(format, settings: new() { Stateless = true, Handler = editor });
        var options = new ChatOptions
        {
            Tools = [AIFunctionFactory.Create((string item) => item, "stock")],
            ResponseFormat = ChatResponseFormat.ForJsonSchema<ConversationTests.Verdict>(),
            MaxOutputTokens = 4096,
            AdditionalProperties = new() { ["strict"] = true },
        };
        if (format == Claude)
            editor.Always = body => Change(body, "thinking", """{"type":"enabled","budget_tokens":1024}""");
        List<ChatMessage> messages = [new(ChatRole.User, "Is it in stock?")];
        messages.AddMessages(await client.GetResponseAsync(messages, options));
        var call = messages.SelectMany(message => message.Contents).OfType<FunctionCallContent>().Single();
        messages.Add(new(ChatRole.Tool, [new FunctionResultContent(call.CallId, "7")]));
        await client.GetResponseAsync(messages, options);
        return () => client.GetResponseAsync(messages, options);
    }

    /// <summary>Sets or removes the value at a path. "+" inserts it at the start of an array.</summary>
    private static void Change(JsonNode body, string path, string? value)
    {
        var keys = path.Split('/');
        var parent = keys[..^1].Aggregate(body, (node, key) => (node is JsonArray ? node[int.Parse(key)] : node[key])!);
        var node = value is null ? null : JsonNode.Parse(value);
        switch (parent, keys[^1])
        {
            case (JsonArray array, "+"):
                array.Insert(0, node);
                break;
            case (JsonArray array, var index) when node is null:
                array.RemoveAt(int.Parse(index));
                break;
            case (JsonArray array, var index):
                array[int.Parse(index)] = node;
                break;
            case (_, var key) when node is null:
                parent.AsObject().Remove(key).ShouldBeTrue();
                break;
            default:
                parent[keys[^1]] = node;
                break;
        }
    }

    private static (int Status, string Message) Received(Exception error)
    {
        var (status, body) = error switch
        {
            ClientResultException openAI => (openAI.Status, openAI.GetRawResponse()!.Content.ToString()),
            AnthropicApiException anthropic => ((int)anthropic.StatusCode, anthropic.ResponseBody),
            _ => throw new InvalidOperationException("The SDK reported no HTTP error.", error),
        };
        return (status, (string)JsonNode.Parse(body)!["error"]!["message"]!);
    }

    private sealed class Editor : DelegatingHandler
    {
        public Action<JsonNode>? Always { get; set; }

        public Action<JsonNode>? Body { get; set; }

        public bool RemoveKey { get; init; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var body = JsonNode.Parse(await request.Content!.ReadAsStringAsync(cancellationToken))!;
            Always?.Invoke(body);
            Body?.Invoke(body);
            request.Content = JsonContent.Create(body);
            if (RemoveKey)
            {
                request.Headers.Remove("Authorization");
                request.Headers.Remove("x-api-key");
            }
            return await base.SendAsync(request, cancellationToken);
        }
    }
}
