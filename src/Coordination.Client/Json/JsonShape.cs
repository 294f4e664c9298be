using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Client;

/// <summary>
/// Checks a value against JSON Schema as .NET writes it for a type (<c>JsonSchemaExporter</c>), and makes an example of one. Unknown keywords allow everything,
/// because the agent validates the value again. Pure.
/// </summary>
internal static class JsonShape
{
    private const int Deepest = 20;

    /// <summary>The maximum number of values in an example. A heavily recursive schema would otherwise exhaust memory.</summary>
    private const int MaxOfExample = 100;

    /// <summary>Lists where a value does not fit the schema.</summary>
    /// <param name="schema">The schema. An invalid schema allows everything.</param>
    /// <param name="value">The value.</param>
    /// <param name="path">The name of the value in the problems.</param>
    /// <param name="allowUnknownMembers">
    /// Ignores <c>"additionalProperties": false</c>. .NET also writes it for types that do accept other members (extension data, ignored properties).
    /// </param>
    public static IReadOnlyList<ShapeProblem> Problems(JsonElement schema, JsonElement value, string path, bool allowUnknownMembers = false)
    {
        try
        {
            return new JsonShapeCheck(schema, allowUnknownMembers).Run(value, path);
        }
        catch (InvalidOperationException)
        {
            // An agent's schema can be anything, even contain invalid Unicode. An invalid schema allows everything.
            return [];
        }
    }

    /// <summary>Returns an example value for the schema as JSON, or null if none can be generated.</summary>
    public static string? Example(JsonElement schema)
    {
        try
        {
            var left = MaxOfExample;
            return Example(schema, schema, 0, ref left)?.ToJsonString();
        }
        catch (Exception broken) when (broken is InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    private static JsonNode? Example(JsonElement root, JsonElement schema, int depth, ref int left)
    {
        schema = Resolved(root, schema);
        if (schema.ValueKind != JsonValueKind.Object || depth > 4 || left-- <= 0)
            return null;
        if (schema.TryGetProperty("enum", out var allowed))
            return Listed(allowed) is [var first, ..] ? JsonNode.Parse(first.GetRawText()) : null;
        switch (Types(schema).FirstOrDefault(type => type != "null"))
        {
            case "string":
                return schema.TryGetProperty("format", out var format) && format.ValueKind == JsonValueKind.String
                    ? format.GetString()
                    : "text";
            case "integer" or "number":
                return 0;
            case "boolean":
                return false;
            case "array":
                return new JsonArray(schema.TryGetProperty("items", out var items) ? Example(root, items, depth + 1, ref left) : null);
            case "object":
                var made = new JsonObject();
                if (schema.TryGetProperty("properties", out var properties) && properties.ValueKind == JsonValueKind.Object)
                {
                    foreach (var member in properties.EnumerateObject().Take(30))
                        made[member.Name] = Example(root, member.Value, depth + 1, ref left);
                }
                return made;
            default:
                return null;
        }
    }

    internal static JsonElement[] Listed(JsonElement value) => value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [];

    /// <summary>Follows references that are pointers. Any other leads to an undefined schema, which allows everything.</summary>
    internal static JsonElement Resolved(JsonElement root, JsonElement schema)
    {
        for (var hops = 0; hops < Deepest && schema.At("$ref").AsString() is { } reference; hops++)
            schema = SchemaDocument.PointerIn(root, reference) is { } pointer ? JsonPointer.Find(root, pointer)!.Value : default;
        return schema;
    }

    internal static List<string> Types(JsonElement schema) =>
        !schema.TryGetProperty("type", out var type)
            ? []
            :
            [
                .. (type.ValueKind == JsonValueKind.Array ? Listed(type) : [type])
                    .Where(one => one.ValueKind == JsonValueKind.String)
                    .Select(one => one.GetString()!),
            ];
}

/// <summary>One way in which a value does not fit a schema.</summary>
internal sealed record ShapeProblem(string Path, string Message);
