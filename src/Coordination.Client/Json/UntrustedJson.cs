using System.Text.Json;
using System.Text.Unicode;

namespace Coordination.Client;

/// <summary>Reads JSON that a team has written, which may have any shape. Nothing here throws.</summary>
internal static class UntrustedJson
{
    public const int MaxDepth = 72;

    /// <summary>Returns null unless the bytes are JSON and all its strings are valid Unicode.</summary>
    public static JsonElement? Parse(ReadOnlySpan<byte> json)
    {
        if (json.IsEmpty || !Utf8.IsValid(json))
        {
            return null;
        }

        try
        {
            var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
            while (reader.Read())
            {
                // The parser accepts an escaped lone surrogate, which throws when it is read.
                _ = reader.ValueIsEscaped && reader.ValueSpan.IndexOf(@"\u"u8) >= 0 ? reader.GetString() : null;
            }

            return JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = MaxDepth });
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Returns a member's value, which is undefined if there is none.</summary>
    public static JsonElement At(this JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out var member) ? member : default;

    public static string? AsString(this JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    public static long? AsInteger(this JsonElement value) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out var number) ? number : null;

    public static IEnumerable<JsonElement> AsItems(this JsonElement value) =>
        value.ValueKind == JsonValueKind.Array ? value.EnumerateArray() : [];

    public static IEnumerable<JsonProperty> AsMembers(this JsonElement value) =>
        value.ValueKind == JsonValueKind.Object ? value.EnumerateObject() : [];
}
