using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Contracts;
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

    private readonly byte[] bytes;

    /// <summary>Null unless the prompt is a list of messages.</summary>
    private readonly ListPlace? list;

    /// <summary>The request. If it has a list of messages, that list is empty here.</summary>
    private readonly JsonElement body;
    private readonly WireMessage[] items;
    private int? messageCount;

    /// <exception cref="ArgumentException">The gateway cannot journal such a request.</exception>
    public WireRequest(WireFormat format, byte[] json, KnownMessages known)
    {
        (Format, bytes) = (format, json);
        list = format == WireFormat.Embeddings ? null : ListPlace.In(json, format.PromptMember, known.Latest);
        (body, items) =
            UntrustedJson.Parse(list?.Replace(json, []) ?? json) is { ValueKind: JsonValueKind.Object } frame
            && known.Read(json, list?.Items ?? []) is { } messages
                ? (frame, messages)
                : throw new ArgumentException(
                    Encoding.UTF8.GetString(json).Contains("\\ud", StringComparison.OrdinalIgnoreCase)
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

    /// <summary>The hash of the whole request in its canonical form.</summary>
    private string Hash => field ??= HashOf(CanonicalJson.Of(body));

    public List<ChatMessage> Messages() =>
        body.At(Format.PromptMember) switch
        {
            { ValueKind: JsonValueKind.Array } inputs when Format == WireFormat.Embeddings =>
            [
                new(ChatRole.User, [.. inputs.AsItems().Select(input => new TextContent($"{input}"))]),
            ],
            { ValueKind: JsonValueKind.String } text => [new(ChatRole.User, text.GetString())],
            _ => WireContents.MessagesOf(items),
        };

    /// <summary>Returns the rejected answer and the repair prompt that the engine has added to <see cref="Messages"/>, if any.</summary>
    public List<ChatMessage> RepairIn(IEnumerable<ChatMessage> prompt) =>
        Format.Generates
            ? [.. prompt.Skip(messageCount ??= Messages().Count).Select(AsText).Where(message => !string.IsNullOrWhiteSpace(message.Text))]
            : [];

    /// <inheritdoc cref="ForwardedCall.PromptBytes"/>
    public long SizeOf(IList<ChatMessage> prompt) =>
        Format.CountsTokens ? 0 : BodySize.Of(body) + items.Sum(item => item.Size) + RepairIn(prompt).Sum(PromptSize.Of);

    /// <inheritdoc cref="ForwardedCall.Outline"/>
    public PromptOutline OutlineOf(IList<ChatMessage> prompt)
    {
        var frame = JsonObject.Create(body)!;
        frame[Format.PromptMember] = Format.Path;
        var given = body.At(Format.PromptMember);
        var content = given.ValueKind != JsonValueKind.Undefined ? (JsonElement?)given : null;
        var messages = list is null ? [PartOf(new { role = "user", content })] : items.Select(item => item.Outline);
        return PromptOutline.Of(frame, messages.Concat(RepairIn(prompt).Select(message => PartOf(MessageOf(message)))));

        static OutlinePart PartOf(object message) => OutlinePart.OfMessage(JsonSerializer.SerializeToElement(message));
    }

    /// <inheritdoc cref="BodyDigest.Summary"/>
    /// <param name="answered">The ids of the tool calls whose results only this prompt has reported to the gateway.</param>
    public JsonElement Summary(List<string> answered)
    {
        Dictionary<string, object?> members = new()
        {
            ["model"] = body.At("model").AsString(),
            ["stream"] = IsStreamed ? true : null,
            ["previous_response_id"] = IsContinuation ? "" : null,
            ["response_format"] = AnswerSchema is null ? null : new { type = "json_object" },
            [Format.PromptMember] = answered is [] ? null : answered.ConvertAll(id => new { role = "tool", tool_call_id = id }),
        };
        return JsonSerializer.SerializeToElement(members.Where(member => member.Value is not null).ToDictionary());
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
            StopSequences = [Hash + (Format.Generates ? "" : Format.Path)],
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

    /// <inheritdoc cref="OfferedFunctions.ForOutput"/>
    public IEnumerable<string> OutputFunctions(string? userAgent) => OfferedFunctions.ForOutput(body, userAgent);

    /// <inheritdoc cref="OfferedFunctions.WithParameters"/>
    public IEnumerable<string> FunctionsWithParameters() => Format.Generates ? OfferedFunctions.WithParameters(body) : [];

    /// <summary>Returns the body for a model, which may be a fallback.</summary>
    public byte[] BodyFor(string? model, List<ChatMessage> repair, bool addsUsage)
    {
        if (!addsUsage && repair is [] && model == body.At("model").AsString())
        {
            return bytes;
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
            List<ChatMessage> earlier = body.At(Format.PromptMember).AsString() is { } text
                ? [new(ChatRole.User, text), .. repair]
                : repair;
            sent[Format.PromptMember] = new JsonArray([.. earlier.Select(MessageOf)]);
        }

        var frame = JsonSerializer.SerializeToUtf8Bytes(sent);
        if (items is [])
        {
            return frame;
        }

        var added = ListPlace.In(frame, Format.PromptMember)!;
        return added.Replace(frame, [.. bytes.AsSpan(list!.Inside), .. repair is [] ? ""u8 : ","u8, .. frame.AsSpan(added.Inside)]);
    }

    /// <summary>A rejected call of a function is structured output. Providers would want a result for it, so the model sees only its arguments.</summary>
    private static ChatMessage AsText(ChatMessage message) =>
        message.Contents.OfType<FunctionCallContent>().FirstOrDefault() is { } output
            ? new(message.Role, FinalAnswer.TextOf(output))
            : message;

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

    private string HashOf(byte[] frame)
    {
        var at = list is null ? 0 : ListPlace.In(frame, Format.PromptMember)!.Inside.Start.Value;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(frame.AsSpan(..at));
        foreach (var (index, item) in items.Index())
        {
            hash.AppendData(index == 0 ? ""u8 : ","u8);
            hash.AppendData(item.Canonical);
        }

        hash.AppendData(frame.AsSpan(at..));
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    private JsonElement SchemaOfAnswer() =>
        First(body.At("response_format").At("json_schema"), body.At("text").At("format"), body.At("output_config").At("format"))
            .At("schema");
}
