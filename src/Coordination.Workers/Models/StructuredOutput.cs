using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// The response format for a type, as <c>GetResponseAsync&lt;T&gt;</c> of Microsoft.Extensions.AI sends it. Providers require an object at the root, so any
/// other type travels as the member <c>data</c> of one.
/// </summary>
internal static class StructuredOutput<T>
{
    private const string Wrapper = "data";
    private const int MaxName = 64;

    private static readonly Lazy<(ChatResponseFormatJson Format, bool IsWrapped)> Built = new(Build);

#pragma warning disable CA1000, MA0018 // The type is the cache of the format.
    public static ChatResponseFormatJson Format => Built.Value.Format;

    /// <summary>The format's schema for a prompt: compact, and with its descriptions unescaped.</summary>
    public static string Schema => field ??= JsonSerializer.Serialize(Format.Schema, ChatJson.Readable);

    /// <summary>The schema without the wrapper.</summary>
    public static JsonElement ValueSchema =>
        Built.Value.IsWrapped ? Format.Schema!.Value.GetProperty("properties").GetProperty(Wrapper) : Format.Schema!.Value;

    /// <summary>The JSON of the value in an answer's last message; null if that does not begin with JSON.</summary>
    public static JsonElement? ValueIn(string text)
    {
        try
        {
            // Some models repeat the object.
            var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text), new() { AllowMultipleValues = true });
            var json = JsonElement.ParseValue(ref reader);
            // A provider that ignores the format may answer with the bare value.
            return Built.Value.IsWrapped && json.ValueKind == JsonValueKind.Object && json.TryGetProperty(Wrapper, out var data) ? data
                : json.ValueKind == JsonValueKind.Object ? json
                : JsonSerializer.Deserialize<JsonElement>(text);
        }
        catch (JsonException)
        {
            return null;
        }
    }
#pragma warning restore CA1000, MA0018

    private static (ChatResponseFormatJson, bool) Build()
    {
        var plain = ChatResponseFormat.ForJsonSchema<T>(ChatJson.Schemas);
        var schema = plain.Schema!.Value;
        var isObject =
            schema.ValueKind == JsonValueKind.Object && schema.TryGetProperty("type", out var type) && type.ToString() == "object";
        var name = plain.SchemaName![..Math.Min(plain.SchemaName!.Length, MaxName)];
        return (ChatResponseFormat.ForJsonSchema(isObject ? schema : Wrapped(schema), name, plain.SchemaDescription), !isObject);
    }

    private static JsonElement Wrapped(JsonElement schema)
    {
        var value = Moved(new SchemaDocument(schema), "");
        return JsonSerializer.SerializeToElement(
            new JsonObject
            {
                ["$schema"] = "https://json-schema.org/draft/2020-12/schema",
                ["type"] = "object",
                ["properties"] = new JsonObject { [Wrapper] = value },
                ["additionalProperties"] = false,
                ["required"] = new JsonArray(Wrapper),
            }
        );
    }

    /// <summary>A reference is a path from the root, and the root has moved.</summary>
    private static JsonNode? Moved(SchemaDocument document, string pointer)
    {
        var copy = document.Copy(pointer, (_, subschema) => Moved(document, subschema));
        if (document.At(pointer).At("$ref").AsString() is ['#', .. var path])
        {
            copy!["$ref"] = $"#/properties/{Wrapper}{path}";
        }

        return copy;
    }
}
