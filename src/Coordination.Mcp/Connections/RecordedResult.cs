using System.Text.Json;

namespace Coordination.Mcp;

/// <summary>A tool's result as the journal keeps it: the protocol's <c>content</c>, <c>structuredContent</c> and <c>isError</c>.</summary>
internal static class RecordedResult
{
    private static readonly string[] Members = ["content", "structuredContent", "isError"];

    public static JsonElement Of(string text, bool isError) =>
        JsonSerializer.SerializeToElement(new { content = new[] { new { type = "text", text } }, isError });

    /// <exception cref="ServerFault">It is not the result of a tool, or the journal cannot keep it.</exception>
    public static JsonElement From(JsonElement result)
    {
        if (result.At("resultType").AsString() == "task" || result.At("task").ValueKind == JsonValueKind.Object)
        {
            throw new ServerFault("started a task, which this client does not support") { IsBadAnswer = true };
        }

        var kept = Members
            .Where(name => result.At(name).ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null))
            .ToDictionary(name => name, name => result.At(name));
        try
        {
            var json = JsonSerializer.SerializeToElement(kept, AgentJson.Options);
            return IsOne(json) ? json : throw ServerFault.Malformed();
        }
        catch (JsonException)
        {
            throw new ServerFault($"sent a result that is nested more than {AgentJson.Options.MaxDepth} levels deep")
            {
                IsBadAnswer = true,
            };
        }
    }

    /// <summary>A person who resolves a call in doubt may record any JSON as its result.</summary>
    public static bool IsOne(JsonElement json) =>
        json.At("isError").ValueKind is JsonValueKind.Undefined or JsonValueKind.True or JsonValueKind.False
        && json.At("content").ValueKind switch
        {
            JsonValueKind.Array => json.At("content").AsItems().All(IsBlock),
            JsonValueKind.Undefined => json.At("structuredContent").ValueKind != JsonValueKind.Undefined,
            _ => false,
        };

    private static bool IsBlock(JsonElement block) =>
        block.At("type").AsString() switch
        {
            null => false,
            "text" => block.At("text").ValueKind == JsonValueKind.String,
            _ => true,
        };
}
