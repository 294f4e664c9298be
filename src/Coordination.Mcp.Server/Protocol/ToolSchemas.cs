using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Mcp.Server;

/// <summary>Turns the schemas of agents and operators into those of MCP tools, which must describe objects. Pure.</summary>
internal static class ToolSchemas
{
    private const string Original = "coordination.input";
    private static readonly string[] Branches = ["anyOf", "oneOf", "allOf"];

    /// <summary>Returns the input schema with the type <c>object</c> and the argument <c>requestKey</c>.</summary>
    public static JsonElement Input(ResolvedTool tool)
    {
        var schema = tool.Input ?? default;
        // The root gains a member and loses "null", so recursive references must lead to an unchanged copy.
        var refers = false;
        var root =
            SchemaCopy.Rebased(schema, $"#/$defs/{Original}", ref refers, new SchemaDocument(schema).EndOf("") ?? "") as JsonObject ?? [];
        if (refers)
        {
            root.Remove("definitions");
            root["$defs"] = new JsonObject { [Original] = SchemaCopy.Rebased(schema, $"#/$defs/{Original}", ref refers) };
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
            output = SchemaCopy.Rebased(output ?? default, "#/properties/output", ref refers) ?? new JsonObject(),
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
}
