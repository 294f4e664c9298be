using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>The request that a program's model client has built, and what the engine must know of it.</summary>
internal sealed class WireRequest
{
    private static readonly JsonElement NoParameters = JsonElement.Parse("{}");

    private readonly JsonElement body;

    /// <exception cref="ArgumentException">The gateway cannot journal such a request.</exception>
    public WireRequest(WireFormat format, string json)
    {
        Format = format;
        body = UntrustedJson.Parse(Encoding.UTF8.GetBytes(json)) is { ValueKind: JsonValueKind.Object } parsed
            ? parsed
            : throw new ArgumentException("The body of a model call must be a JSON object.", nameof(json));
        if (body.At("background").ValueKind == JsonValueKind.True)
        {
            throw new ArgumentException("A background response has no cost when its call ends. Remove 'background'.", nameof(json));
        }
    }

    public WireFormat Format { get; }

    /// <summary>The headers that select features of the API.</summary>
    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];

    public bool IsStreamed => body.At("stream").ValueKind == JsonValueKind.True;

    /// <summary>Whether the provider stores the earlier messages, so that no fallback can answer.</summary>
    public bool IsContinuation =>
        body.At("previous_response_id").AsString() is not null
        || body.At("conversation").ValueKind is JsonValueKind.String or JsonValueKind.Object;

    /// <summary>Whether only the gateway asks for the usage of the stream. The program then expects no event without choices.</summary>
    public bool AddsUsage =>
        Format == WireFormat.Chat && IsStreamed && body.At("stream_options").At("include_usage").ValueKind != JsonValueKind.True;

    public List<ChatMessage> Messages() => WireContents.MessagesOf(body.At(Format == WireFormat.Responses ? "input" : "messages"));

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
            MaxOutputTokens = limit is > 0 and var each
                ? (int)Math.Min((double)each * Math.Max(1, body.At("n").AsInteger() ?? 1), int.MaxValue)
                : null,
            Tools = tools is [] ? null : tools,
            ResponseFormat = SchemaOfAnswer() is { ValueKind: JsonValueKind.Object } schema
                ? ChatResponseFormat.ForJsonSchema(schema)
                : null,
            // The journal's key ignores additional properties. This is how it covers the members that are not read here.
            StopSequences = [CanonicalForms.Hashes(body)[0]],
        };
    }

    /// <summary>Returns the body for a model, which may be a fallback.</summary>
    public string BodyFor(string? model)
    {
        if (!AddsUsage && model == body.At("model").AsString())
        {
            return body.GetRawText();
        }

        var sent = JsonObject.Create(body)!;
        sent["model"] = model;
        if (AddsUsage)
        {
            var options = sent["stream_options"] as JsonObject ?? (sent["stream_options"] = new JsonObject());
            options["include_usage"] = true;
        }

        return sent.ToJsonString();
    }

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
