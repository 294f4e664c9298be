using System.Buffers.Text;
using System.Net.Http.Headers;
using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Mcp;

/// <summary>The result of an MCP tool.</summary>
public sealed class McpResult
{
    internal McpResult(JsonElement recorded) =>
        Json =
            RecordedResult.IsOne(recorded) ? recorded
            : recorded.AsString() is { } text ? RecordedResult.Of(text, isError: false)
            : Structured(recorded);

    /// <summary>The result as the protocol has it, with the members <c>content</c>, <c>structuredContent</c> and <c>isError</c>.</summary>
    public JsonElement Json { get; }

    /// <summary>Whether the tool reported an error. This does not prove that it changed nothing.</summary>
    public bool IsError => Json.At("isError").ValueKind == JsonValueKind.True;

    /// <summary>The text blocks, joined by newlines.</summary>
    public string Text => string.Join('\n', Json.At("content").AsItems().Select(TextOf).OfType<string>());

    /// <summary>The structured result; null if the tool returned none.</summary>
    public JsonElement? StructuredContent => Json.TryGetProperty("structuredContent", out var value) ? value : null;

    /// <summary>Creates a text result, for <see cref="PinnedServer.Fake"/>.</summary>
    public static McpResult FromText(string text, bool isError = false) =>
        new(RecordedResult.Of(text ?? throw new ArgumentNullException(nameof(text)), isError));

    /// <summary>Creates a structured result, for <see cref="PinnedServer.Fake"/>.</summary>
    public static McpResult FromValue(object value) => new(Structured(JsonSerializer.SerializeToElement(value, AgentJson.Options)));

    /// <summary>Returns what a model is told: text where possible, and images and audio as media.</summary>
    internal object ForModel(string? preface = null)
    {
        var contents = Json.At("content").AsItems().Select(ContentOf).ToList();
        if (contents.Count == 0 && StructuredContent is { } structured)
        {
            contents.Add(new TextContent(structured.GetRawText()));
        }

        if (IsError)
        {
            contents.Insert(0, new TextContent("The tool reported an error."));
        }

        if (preface is not null)
        {
            contents.Insert(0, new TextContent(preface));
        }

        return contents.TrueForAll(content => content is TextContent)
            ? string.Join('\n', contents.Cast<TextContent>().Select(content => content.Text))
            : contents;
    }

    private static JsonElement Structured(JsonElement value) =>
        JsonSerializer.SerializeToElement(
            new { content = new[] { new { type = "text", text = value.GetRawText() } }, structuredContent = value }
        );

    private static string? TextOf(JsonElement block) => block.At("type").AsString() == "text" ? block.At("text").AsString() : null;

    private static AIContent ContentOf(JsonElement block) =>
        block.At("type").AsString() is "image" or "audio"
        && block.At("data").AsString() is { } data
        && Base64.IsValid(data)
        && MediaTypeHeaderValue.TryParse(block.At("mimeType").AsString(), out var type)
            ? new DataContent(Convert.FromBase64String(data), type.MediaType!)
            : new TextContent(TextOf(block) ?? block.GetRawText());
}
