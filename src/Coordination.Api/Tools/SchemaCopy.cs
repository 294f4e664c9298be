using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Api;

/// <summary>Embeds the schemas of agents and operators in other documents. Pure.</summary>
internal static class SchemaCopy
{
    private static readonly string[] SchemaMaps = ["properties", "patternProperties", "dependentSchemas", "$defs", "definitions"];
    private static readonly string[] Values = ["const", "enum", "default", "examples"];

    /// <summary>Copies a schema for another position in a document.</summary>
    public static JsonNode? Rebased(JsonElement schema, string position, ref bool refers)
    {
        var hasReference = false;
        var copy = Copy(schema, ReferenceTo, keepsDefinitions: true);
        refers |= hasReference;
        return copy;

        string ReferenceTo(string pointer)
        {
            hasReference = true;
            return position + pointer;
        }
    }

    /// <summary>Copies a schema with new targets for its references. Those to other documents are dropped, because clients must not fetch them.</summary>
    public static JsonNode? Copy(JsonElement schema, Func<string, string?> referenceTo, bool keepsDefinitions, bool isMap = false)
    {
        if (schema.ValueKind == JsonValueKind.Array)
        {
            var items = new JsonArray();
            foreach (var item in schema.EnumerateArray())
                items.Add(Copy(item, referenceTo, keepsDefinitions));
            return items;
        }
        if (schema.ValueKind != JsonValueKind.Object)
            return schema.ValueKind == JsonValueKind.Undefined ? null : JsonValue.Create(schema);
        var copy = new JsonObject();
        foreach (var (name, value) in schema.EnumerateObject().Select(member => (member.Name, member.Value)))
        {
            if (!isMap && !keepsDefinitions && name is "$defs" or "definitions")
                continue;
            if (
                !isMap
                && name == "$ref"
                && value.AsString() is ['#', .. var pointer]
                && pointer is "" or ['/', ..]
                && referenceTo(pointer) is { } target
            )
                copy[name] = target;
            else if (!isMap && Values.Contains(name))
                copy[name] = JsonNode.Parse(value.GetRawText());
            else if (isMap || name is not ("$ref" or "$id" or "$schema"))
                copy[name] = Copy(value, referenceTo, keepsDefinitions, !isMap && SchemaMaps.Contains(name));
        }
        return copy;
    }
}
