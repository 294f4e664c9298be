using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Mcp.Server;

/// <summary>Maps an agent's question to an MCP form, whose fields are strings, numbers and booleans. Pure.</summary>
internal static class QuestionForm
{
    /// <summary>The only field of the form for an answer that is not an object.</summary>
    private const string Plain = "answer";

    /// <summary>Returns the form's schema, or null if the answer is nested.</summary>
    public static JsonObject? Of(RunQuestion question)
    {
        var schema = question.Asked.Schema ?? ToolJson.Of(new { type = "string" });
        var fields = new JsonObject();
        if (Field(schema) is { } only)
            fields[Plain] = only;
        else
        {
            foreach (var property in schema.At("properties").AsMembers())
                fields[property.Name] = Field(property.Value);
        }
        if (fields.Count == 0 || fields.Any(field => field.Value is null))
            return null;
        var required = IsPlain(question) ? [Plain] : schema.At("required").AsItems().Select(name => name.AsString()).OfType<string>();
        return new JsonObject
        {
            ["type"] = "object",
            ["properties"] = fields,
            ["required"] = new JsonArray([.. required.Select(name => JsonValue.Create(name))]),
        };
    }

    /// <summary>Returns the answer in a client's response; null if the user declined, which leaves the question open for the monitor.</summary>
    public static JsonElement? AnswerIn(JsonElement response, RunQuestion question)
    {
        if (response.At("action").AsString() != "accept" || Of(question) is null)
            return null;
        var answer = IsPlain(question) ? response.At("content").At(Plain) : response.At("content");
        return answer.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null
            ? throw new ToolRefusal(RefusalCode.InvalidAnswer, "The response has no answer, so the question stays open.")
            : answer;
    }

    private static bool IsPlain(RunQuestion question) => question.Asked.Schema is not { } schema || Field(schema) is not null;

    private static JsonObject? Field(JsonElement schema)
    {
        if (schema.ValueKind != JsonValueKind.Object)
            return null;
        var options = schema
            .At("enum")
            .AsItems()
            .Where(option => option.ValueKind != JsonValueKind.Null)
            .Select(option => option.AsString())
            .ToList();
        if (options.Count > 0 && !options.Contains(null))
            return new JsonObject
            {
                ["type"] = "string",
                ["enum"] = new JsonArray([.. options.Select(option => JsonValue.Create(option))]),
            };
        return JsonShape.Types(schema).FindAll(type => type != "null") is [var type and ("string" or "number" or "integer" or "boolean")]
            ? new JsonObject { ["type"] = type }
            : null;
    }
}
