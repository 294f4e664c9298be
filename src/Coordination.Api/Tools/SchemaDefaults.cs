using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Api;

/// <summary>Writes a schema's defaults into a value that omits those members. Pure.</summary>
internal static class SchemaDefaults
{
    /// <summary>Adds the members that the pointers name or lead through.</summary>
    public static JsonElement At(JsonElement value, JsonElement? schema, IEnumerable<string> pointers)
    {
        var missing = pointers.Where(pointer => JsonPointer.Find(value, pointer) is null).ToList();
        return missing.Count == 0
            ? value
            : Filled(value, schema, place => missing.Exists(pointer => $"{pointer}/".StartsWith($"{place}/", StringComparison.Ordinal)));
    }

    /// <summary>Adds every member that has a default.</summary>
    public static JsonElement All(JsonElement value, JsonElement? schema) => Filled(value, schema, _ => true);

    private static JsonElement Filled(JsonElement value, JsonElement? schema, Func<string, bool> isNeeded)
    {
        if (schema is not { } root || JsonSerializer.SerializeToNode(value) is not { } filled)
            return value;
        Fill(filled, root, "");
        return ToolJson.Of(filled);

        // It follows only the caller's value, whose depth is limited, and never a default.
        void Fill(JsonNode? node, JsonElement declared, string place)
        {
            var shape = ShapeOf(root, declared);
            foreach (var (index, item) in (node as JsonArray ?? []).Index())
                Fill(item, shape.At("items"), $"{place}/{index}");
            if (node is not JsonObject members)
                return;
            foreach (var property in shape.At("properties").AsMembers())
            {
                var below = JsonPointer.Append(place, property.Name);
                if (!isNeeded(below))
                    continue;
                if (members.TryGetPropertyValue(property.Name, out var member))
                    Fill(member, property.Value, below);
                else if (property.Value.At("default") is { ValueKind: not JsonValueKind.Undefined } standard)
                    members[property.Name] = JsonSerializer.SerializeToNode(standard);
            }
        }
    }

    /// <summary>Resolves a reference, and looks through the <c>anyOf</c> with which Pydantic and Zod allow null.</summary>
    private static JsonElement ShapeOf(JsonElement root, JsonElement schema)
    {
        var resolved = JsonShape.Resolved(root, schema);
        return resolved.At("anyOf").AsItems().Where(one => one.At("type").AsString() != "null").ToList() is [var only]
            ? JsonShape.Resolved(root, only)
            : resolved;
    }
}
