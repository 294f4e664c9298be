using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Mcp.Server;

/// <summary>Turns the schemas of agents and operators into those of MCP tools, which must describe objects. Pure.</summary>
internal static class ToolSchemas
{
    private const string Original = "coordination.input";
    private static readonly string[] SchemaMaps = ["properties", "patternProperties", "dependentSchemas", "$defs", "definitions"];
    private static readonly string[] Values = ["const", "enum", "default", "examples"];
    private static readonly string[] Branches = ["anyOf", "oneOf", "allOf"];

    /// <summary>Returns the input schema with the type <c>object</c> and the argument <c>requestKey</c>.</summary>
    public static JsonElement Input(ResolvedTool tool)
    {
        var schema = tool.Input ?? default;
        // The root gains a member and loses "null", so recursive references must lead to an unchanged copy.
        var refers = false;
        var root = Rebased(JsonShape.Resolved(schema, schema), $"#/$defs/{Original}", ref refers) as JsonObject ?? [];
        if (refers)
        {
            root.Remove("definitions");
            root["$defs"] = new JsonObject { [Original] = Rebased(schema, $"#/$defs/{Original}", ref refers) };
        }
        root["type"] = "object";
        if (root["required"] is not JsonArray required || required.Any(name => name?.GetValueKind() != JsonValueKind.String))
            root.Remove("required");
        var branches = Branches.SelectMany(keyword => root[keyword] as JsonArray ?? []).OfType<JsonObject>();
        foreach (var shape in branches.Where(branch => branch.ContainsKey("additionalProperties")).Append(root))
        {
            if (shape["properties"] is not JsonObject properties)
                shape["properties"] = properties = [];
            // Older clients refuse the whole list if the schema of a property is a boolean.
            foreach (var (name, value) in properties.Where(property => property.Value is not JsonObject).ToList())
                properties[name] = value?.GetValueKind() == JsonValueKind.False ? new JsonObject { ["not"] = new JsonObject() } : [];
            properties.TryAdd(
                ResolvedTool.RequestKey,
                new JsonObject
                {
                    ["type"] = "string",
                    ["maxLength"] = ToolCall.MaxKeyLength,
                    ["description"] =
                        "A unique key for this request, such as a UUID. Repeating the call with the same key returns the same run and does the work only once.",
                }
            );
        }
        return ToolJson.Of(root);
    }

    /// <summary>Returns the schema of a call's structured result. A call may return before the run ends, so the output is optional, and need not be an object.</summary>
    public static JsonElement Output(JsonElement? output)
    {
        var refers = false;
        var properties = new
        {
            runId = new { type = "string" },
            status = new { type = "string", @enum = (string[])["running", "completed", "partial", "failed", "cancelled", "expired"] },
            output = Rebased(output ?? default, "#/properties/output", ref refers) ?? new JsonObject(),
            missing = new
            {
                type = "array",
                items = new { type = "string" },
                description = "Present if the result is degraded: what the output lacks.",
            },
        };
        return ToolJson.Of(
            new
            {
                type = "object",
                properties,
                required = (string[])["runId", "status"],
            }
        );
    }

    /// <summary>Copies a schema for another position in a document. References to other documents are dropped, because clients must not fetch them.</summary>
    private static JsonNode? Rebased(JsonElement schema, string position, ref bool refers, bool isMap = false)
    {
        if (schema.ValueKind == JsonValueKind.Array)
        {
            var items = new JsonArray();
            foreach (var item in schema.EnumerateArray())
                items.Add(Rebased(item, position, ref refers));
            return items;
        }
        if (schema.ValueKind != JsonValueKind.Object)
            return schema.ValueKind == JsonValueKind.Undefined ? null : JsonValue.Create(schema);
        var copy = new JsonObject();
        foreach (var (name, value) in schema.EnumerateObject().Select(member => (member.Name, member.Value)))
        {
            if (!isMap && name == "$ref" && value.AsString() is ['#', .. var pointer] && pointer is "" or ['/', ..])
                (copy[name], refers) = (position + pointer, true);
            else if (!isMap && Values.Contains(name))
                copy[name] = JsonNode.Parse(value.GetRawText());
            else if (isMap || name is not ("$ref" or "$id" or "$schema"))
                copy[name] = Rebased(value, position, ref refers, !isMap && SchemaMaps.Contains(name));
        }
        return copy;
    }
}
