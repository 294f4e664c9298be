using System.Text.Json.Nodes;

namespace Coordination.Testing.Providers;

/// <summary>Reads JSON of any shape without throwing: a missing or mistyped value is null or empty.</summary>
internal static class JsonReading
{
    public static JsonNode? At(this JsonNode? node, string name) => (node as JsonObject)?[name];

    public static string? AsText(this JsonNode? node) => node is JsonValue value && value.TryGetValue(out string? text) ? text : null;

    public static string? Text(this JsonNode? node, string name) => node.At(name).AsText();

    public static string? Type(this JsonNode? node) => node.Text("type");

    public static string? Role(this JsonNode? node) => node.Text("role");

    public static bool? Flag(this JsonNode? node, string name) =>
        node.At(name) is JsonValue value && value.TryGetValue(out bool flag) ? flag : null;

    public static int? Number(this JsonNode? node, string name) =>
        node.At(name) is JsonValue value && value.TryGetValue(out int number) ? number : null;

    public static JsonNode[] Items(this JsonNode? node, string name) =>
        node.At(name) is JsonArray array ? [.. array.OfType<JsonNode>()] : [];

    /// <summary>The text of a content field, which is a string or a list of parts in every format.</summary>
    public static string Content(this JsonNode? node, string name = "content") =>
        node.Text(name) ?? string.Concat(node.Items(name).Select(part => part.Text("text")));

    public static string Lines(this IEnumerable<string> texts) => string.Join('\n', texts.Where(text => text.Length > 0));

    /// <summary>The number of unbroken runs of true values.</summary>
    public static int Runs(this IEnumerable<bool> values) => values.Prepend(false).Zip(values).Count(pair => !pair.First && pair.Second);
}
