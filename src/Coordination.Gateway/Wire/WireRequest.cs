using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>The request that a program's model client has built, and what the engine must know of it.</summary>
internal sealed class WireRequest
{
    private static readonly JsonElement NoParameters = JsonElement.Parse("{}");

    /// <summary>The members besides <c>tools</c> with which a request gives a model tools. A stored <c>prompt</c> may have some.</summary>
    private static readonly string[] OtherToolMembers =
    [
        "functions",
        "mcp_servers",
        "web_search_options",
        "search_parameters",
        "plugins",
        "prompt",
    ];

    private readonly JsonElement body;

    /// <exception cref="ArgumentException">The gateway cannot journal such a request.</exception>
    public WireRequest(WireFormat format, string json)
    {
        Format = format;
        body = UntrustedJson.Parse(Encoding.UTF8.GetBytes(json)) is { ValueKind: JsonValueKind.Object } parsed
            ? parsed
            : throw new ArgumentException(
                json.Contains("\\ud", StringComparison.OrdinalIgnoreCase)
                    ? "The body of a model call has half of a surrogate pair, as after cutting a text inside an emoji. Providers refuse that. Use toWellFormed()."
                    : "The body of a model call must be a JSON object.",
                nameof(json)
            );
        if (body.At("background").ValueKind == JsonValueKind.True)
        {
            throw new ArgumentException("A background response has no cost when its call ends. Remove 'background'.", nameof(json));
        }
    }

    public WireFormat Format { get; }

    /// <summary>The number of choices or vectors that a complete answer has.</summary>
    public long Results =>
        Format != WireFormat.Embeddings
            ? Math.Max(1, body.At("n").AsInteger() ?? 1)
            : Math.Max(1, body.At("input").AsItems().Count(item => item.ValueKind != JsonValueKind.Number));

    /// <summary>The schema that the answer must fit; null if the request does not ask for JSON.</summary>
    public JsonElement? AnswerSchema =>
        !Format.Generates ? null
        : First(SchemaOfAnswer(), body.At("output_format").At("schema")) is { ValueKind: JsonValueKind.Object } schema ? schema
        : First(body.At("response_format"), body.At("text").At("format")).At("type").AsString() == "json_object" ? NoParameters
        : null;

    public bool IsStreamed => Format.Generates && body.At("stream").ValueKind == JsonValueKind.True;

    /// <summary>Whether the provider stores the earlier messages, so that no fallback can answer.</summary>
    public bool IsContinuation =>
        body.At("previous_response_id").AsString() is not null
        || body.At("conversation").ValueKind is JsonValueKind.String or JsonValueKind.Object;

    /// <summary>Whether only the gateway asks for the usage of the stream. The program then expects no event without choices.</summary>
    public bool AddsUsage =>
        Format == WireFormat.Chat && IsStreamed && body.At("stream_options").At("include_usage").ValueKind != JsonValueKind.True;

    public List<ChatMessage> Messages() =>
        Format == WireFormat.Embeddings && body.At("input") is { ValueKind: JsonValueKind.Array } inputs
            ? [new(ChatRole.User, [.. inputs.AsItems().Select(input => new TextContent($"{input}"))])]
            : WireContents.MessagesOf(body.At(Format.PromptMember));

    /// <summary>Returns the rejected answer and the repair prompt that the engine has added to <see cref="Messages"/>, if any.</summary>
    public List<ChatMessage> RepairIn(IEnumerable<ChatMessage> prompt) =>
        AnswerSchema is null ? [] : [.. prompt.Skip(Messages().Count).Where(message => !string.IsNullOrWhiteSpace(message.Text))];

    /// <inheritdoc cref="ForwardedCall.PromptBytes"/>
    public long SizeOf(IList<ChatMessage> prompt) => Format.CountsTokens ? 0 : BodySize.Of(body) + RepairIn(prompt).Sum(PromptSize.Of);

    /// <inheritdoc cref="ForwardedCall.Split"/>
    public (JsonObject Frame, JsonElement[] Messages) Split(IList<ChatMessage> prompt)
    {
        var frame = JsonObject.Create(body)!;
        frame[Format.PromptMember] = Format.Path;
        var given = body.At(Format.PromptMember);
        var messages =
            given.ValueKind == JsonValueKind.Array
                ? given.AsItems()
                :
                [
                    JsonSerializer.SerializeToElement(
                        new { role = "user", content = given.ValueKind != JsonValueKind.Undefined ? (JsonElement?)given : null }
                    ),
                ];
        return (frame, [.. messages, .. RepairIn(prompt).Select(message => JsonSerializer.SerializeToElement(MessageOf(message)))]);
    }

    public ChatOptions Options()
    {
        var instructions = WireContents.TextOf(body.At(Format == WireFormat.Responses ? "instructions" : "system"));
        var limit = (
            body.At("max_completion_tokens").AsInteger() ?? body.At("max_output_tokens").AsInteger() ?? body.At("max_tokens").AsInteger()
        );
        List<AITool> tools = [.. body.At("tools").AsItems().Select(ToolOf)];
        return new()
        {
            ModelId = body.At("model").AsString(),
            Instructions = instructions is "" ? null : instructions,
            MaxOutputTokens =
                !Format.Generates ? 0
                : limit is > 0 and var each ? (int)Math.Min((double)each * Math.Max(1, body.At("n").AsInteger() ?? 1), int.MaxValue)
                : null,
            Tools = tools is [] ? null : tools,
            ResponseFormat = SchemaOfAnswer() is { ValueKind: JsonValueKind.Object } schema
                ? ChatResponseFormat.ForJsonSchema(schema)
                : null,
            // The journal's key ignores additional properties. This is how it covers the members that are not read here.
            StopSequences = [CanonicalForms.Hashes(body)[0] + (Format.Generates ? "" : Format.Path)],
        };
    }

    /// <summary>Returns the names of the offered tools, except for these functions. A provider's own tool without a name is listed by its type.</summary>
    public IEnumerable<string> ToolsOtherThan(string[] functions) =>
        (
            from tool in body.At("tools").AsItems()
            let type = tool.At("type").AsString()
            let name = First(tool.At("function"), tool.At("custom"), tool).At("name").AsString()
            where !(type is null or "function" or "custom" && functions.Contains(name))
            select name ?? type ?? "tools"
        ).Concat(OtherToolMembers.Where(name => body.At(name).ValueKind is JsonValueKind.Object or JsonValueKind.Array));

    /// <inheritdoc cref="OfferedFunctions"/>
    public IEnumerable<string> Functions(string? userAgent) => Format.Generates ? OfferedFunctions.In(body, userAgent) : [];

    /// <inheritdoc cref="OfferedFunctions.WithParameters"/>
    public IEnumerable<string> FunctionsWithParameters() => Format.Generates ? OfferedFunctions.WithParameters(body) : [];

    /// <summary>Returns the body for a model, which may be a fallback.</summary>
    public string BodyFor(string? model, List<ChatMessage> repair, bool addsUsage)
    {
        if (!addsUsage && repair is [] && model == body.At("model").AsString())
        {
            return body.GetRawText();
        }

        var sent = JsonObject.Create(body)!;
        sent["model"] = model;
        if (addsUsage)
        {
            var options = sent["stream_options"] as JsonObject ?? (sent["stream_options"] = new JsonObject());
            options["include_usage"] = true;
        }

        if (repair is not [])
        {
            var given = body.At(Format.PromptMember);
            var earlier = given.AsString() is { } text
                ? [MessageOf(new(ChatRole.User, text))]
                : given.AsItems().Select(item => JsonSerializer.SerializeToNode(item));
            sent[Format.PromptMember] = new JsonArray([.. earlier, .. repair.Select(MessageOf)]);
        }

        return sent.ToJsonString();
    }

    /// <summary>All three formats accept this form.</summary>
    private static JsonObject MessageOf(ChatMessage message) => new() { ["role"] = message.Role.Value, ["content"] = message.Text };

    private static AITool ToolOf(JsonElement tool)
    {
        var function = First(tool.At("function"), tool);
        return AIFunctionFactory.CreateDeclaration(
            function.At("name").AsString() is { Length: > 0 } name ? name : $"({tool.At("type").AsString()})",
            function.At("description").AsString(),
            First(function.At("parameters"), function.At("input_schema"), NoParameters)
        );
    }

    private static JsonElement First(params JsonElement[] candidates) =>
        Array.Find(candidates, one => one.ValueKind == JsonValueKind.Object);

    private JsonElement SchemaOfAnswer() =>
        First(body.At("response_format").At("json_schema"), body.At("text").At("format"), body.At("output_config").At("format"))
            .At("schema");
}
