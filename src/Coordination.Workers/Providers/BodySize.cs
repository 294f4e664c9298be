using System.Buffers.Text;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Coordination.Workers;

/// <summary>Measures a provider's request for a budget's estimate. Every member counts as text, known or not, except for attachments. Pure.</summary>
internal static class BodySize
{
    /// <summary>An image or a document is billed by its content, not by its size. This stands for about 2,000 tokens.</summary>
    public const int Attachment = 6_000;

    /// <summary>The model reads these strings as text, even if they look like encoded media.</summary>
    private static readonly string[] Texts =
    [
        "text",
        "content",
        "input",
        "output",
        "instructions",
        "system",
        "arguments",
        "description",
        "thinking",
        "refusal",
        "title",
        "context",
    ];

    private static readonly string[] Schemas = ["parameters", "input_schema", "input_examples", "schema"];

    public static long Of(JsonElement body) => Of(body, name: "", owner: default, ownerName: "");

    private static long Of(JsonElement value, string name, JsonElement owner, string ownerName) =>
        value.ValueKind switch
        {
            JsonValueKind.Undefined => 0,
            JsonValueKind.String => OfString(value.GetString()!, name, owner.At("type").AsString(), ownerName),
            // The model reads schemas, and the arguments of Anthropic's tool calls, as JSON text.
            _ when Schemas.Contains(name) || (name == "input" && owner.At("name").AsString() is not null) => RawSize(value),
            JsonValueKind.Object => value.AsMembers().Sum(member => TextSize(member.Name) + Of(member.Value, member.Name, value, name)),
            JsonValueKind.Array => value.AsItems().Sum(item => Of(item, name, owner, ownerName)),
            _ => RawSize(value),
        };

    private static long OfString(string text, string name, string? type, string ownerName)
    {
        if (Texts.Contains(name) || type == "text" || ownerName == "variables")
        {
            return TextSize(text);
        }

        var mayBeBare = name is "data" or "file_data" || (name, type) is ("result", "image_generation_call");
        var isReference =
            name == "file_id"
            || (name == "url" ? ownerName : name).EndsWith("_url", StringComparison.Ordinal)
            || (name, type) is ("url", "url");
        return IsMediaUri(text) || (mayBeBare && type != "redacted_thinking" && Base64.IsValid(text))
            ? Attachment
            : TextSize(text) + (isReference ? Attachment : 0);
    }

    /// <summary>Whether a model reads data of this type as text, so that its size counts.</summary>
    public static bool IsText(string mediaType) =>
        mediaType.StartsWith("text/", StringComparison.OrdinalIgnoreCase)
        || mediaType.Split(';')[0].Split('/', '+')[^1] is "json" or "xml" or "yaml";

    private static bool IsMediaUri(string text) =>
        text.StartsWith("data:", StringComparison.Ordinal)
        && text.IndexOf(";base64,", StringComparison.Ordinal) is > 0 and < 200 and var end
        && !IsText(text["data:".Length..end]);

    /// <summary>One more byte stands for the delimiter that a provider adds.</summary>
    private static long TextSize(string text) => Encoding.UTF8.GetByteCount(text) + 1;

    private static long RawSize(JsonElement value) => JsonMarshal.GetRawUtf8Value(value).Length;
}
