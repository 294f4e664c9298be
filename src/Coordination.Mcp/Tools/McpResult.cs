using System.Buffers.Text;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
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

    internal static RepeatRules RulesOf(ToolPin tool) =>
        new(
            result => result is not null && JsonElement.Parse(result).At("isError").ValueKind == JsonValueKind.True,
            tool.ErrorMeansNotDone
        );

    /// <summary>Only a structured result supplies facts. A text or an error may quote anybody.</summary>
    internal static void PassTrusted(JsonElement recorded, Action<JsonElement> trust)
    {
        if (new McpResult(recorded) is { IsError: false, StructuredContent: { } structured })
        {
            trust(structured);
        }
    }

    /// <summary>Returns what a model is told: text where possible, and images, audio and PDF files as media.</summary>
    /// <param name="isLegacy">Whether release 0.3 or older began the step. Its recorded prompts have resources as JSON, and no structured result beside content.</param>
    /// <param name="preface">A text that precedes the result.</param>
    internal object ForModel(bool isLegacy, string? preface = null)
    {
        var blocks = Json.At("content").AsItems().ToList();
        var namesFiles = blocks.Count(block => block.At("type").AsString() == "resource") > 1;
        List<AIContent> contents = [];
        foreach (var block in blocks)
        {
            var file = isLegacy ? null : ResourceOf(block);
            if (file is not null && namesFiles)
            {
                contents.Add(new TextContent($"{block.At("resource").At("uri").AsString()}:"));
            }

            contents.Add(file ?? ContentOf(block));
        }

        if (StructuredContent is { } structured && (contents.Count == 0 || !(isLegacy || IsRepeated(structured))))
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

    /// <summary>Whether the content already has the value. Servers wrap a result that is no object in a single member.</summary>
    private bool IsRepeated(JsonElement structured)
    {
        JsonElement[] forms =
            structured.ValueKind == JsonValueKind.Object && structured.GetPropertyCount() == 1
                ? [structured, structured.EnumerateObject().First().Value]
                : [structured];
        var texts = Json.At("content").AsItems().Select(TextOf).OfType<string>().ToList();
        var values = texts
            .Select(text => UntrustedJson.Parse(Encoding.UTF8.GetBytes(text)))
            .OfType<JsonElement>()
            .Append(Json.At("content"))
            .ToList();
        return forms.Any(form =>
            texts.Contains(form.AsString(), StringComparer.Ordinal) || values.Exists(value => JsonElement.DeepEquals(value, form))
        );
    }

    /// <summary>Returns null for a file of a type that providers do not take. It stays JSON, which an SDK cannot drop.</summary>
    private static AIContent? ResourceOf(JsonElement block)
    {
        var resource = block.At("type").AsString() == "resource" ? block.At("resource") : default;
        if (resource.At("text").AsString() is { } text)
        {
            return new TextContent(text);
        }

        return MediaOf(resource, "blob") switch
        {
            { MediaType: "application/pdf" } file => file,
            { MediaType: "image/svg+xml" } drawing => new TextContent(Encoding.UTF8.GetString(drawing.Data.Span)),
            { } media when media.HasTopLevelMediaType("image") || media.HasTopLevelMediaType("audio") => media,
            { } file when (file.HasTopLevelMediaType("text") || file.MediaType == "application/json") && Utf8.IsValid(file.Data.Span) =>
                new TextContent(Encoding.UTF8.GetString(file.Data.Span)),
            _ => null,
        };
    }

    private static DataContent? MediaOf(JsonElement owner, string member) =>
        owner.At(member).AsString() is { } data
        && Base64.IsValid(data)
        && MediaTypeHeaderValue.TryParse(owner.At("mimeType").AsString(), out var type)
            ? new DataContent(Convert.FromBase64String(data), type.MediaType!)
            : null;

    private static string? TextOf(JsonElement block) => block.At("type").AsString() == "text" ? block.At("text").AsString() : null;

    private static AIContent ContentOf(JsonElement block) =>
        block.At("type").AsString() is "image" or "audio" && MediaOf(block, "data") is { } media
            ? media
            : new TextContent(TextOf(block) ?? block.GetRawText());
}
