using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Client;

/// <summary>Shortens a JSON value for a reader, and keeps its short members, which usually identify it. Pure.</summary>
internal static class JsonExcerpt
{
    private const int MaxText = 200;
    private const int MaxItems = 20;
    private const int MaxDepth = 8;

    private static readonly JsonSerializerOptions Compact = new() { Encoder = AgentJson.Options.Encoder };

    /// <summary>Returns the value without null members. If it is too long, its long texts and lists are cut, and if that is not enough, its JSON text.</summary>
    public static JsonNode? Of(JsonElement value, int maxLength)
    {
        var excerpt = Copy(value, cuts: value.GetRawText().Length > maxLength, depth: 0);
        return Write(excerpt) is var text && text.Length > maxLength ? Text.Bounded(text, maxLength) : excerpt;
    }

    public static string Write(JsonNode? json) => json?.ToJsonString(Compact) ?? "null";

    private static JsonNode? Copy(JsonElement value, bool cuts, int depth) =>
        value.ValueKind switch
        {
            JsonValueKind.Object or JsonValueKind.Array when depth == MaxDepth => Text.Bounded(value.GetRawText(), MaxText),
            JsonValueKind.Object => new JsonObject(
                value
                    .EnumerateObject()
                    .Where(member => member.Value.ValueKind != JsonValueKind.Null)
                    .DistinctBy(member => member.Name, StringComparer.Ordinal)
                    .Select(member => KeyValuePair.Create(member.Name, Copy(member.Value, cuts, depth + 1)))
            ),
            JsonValueKind.Array => new JsonArray([
                .. value.EnumerateArray().Take(cuts ? MaxItems : int.MaxValue).Select(item => Copy(item, cuts, depth + 1)),
            ]),
            JsonValueKind.String when cuts => Text.Bounded(value.GetString()!, MaxText),
            _ => JsonValue.Create(value),
        };
}
