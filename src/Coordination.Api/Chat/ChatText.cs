using System.Text.Json;
using System.Text.Json.Nodes;

namespace Coordination.Api;

/// <summary>Converts between a chat's texts and an agent's input and output, by the pointers of its entry. Pure.</summary>
internal static class ChatText
{
    public static JsonElement InputOf(ServedTool tool, string text) =>
        ToolJson.Of(
            Enumerable
                .Reverse(JsonPointer.Tokens(tool.Chat!.Text))
                .Aggregate<string, JsonNode>(JsonValue.Create(text), (value, name) => new JsonObject { [name] = value })
        );

    public static string MessageOf(ServedTool tool, JsonElement input) => TextAt(input, tool.Chat!.Text);

    public static string ReplyOf(ServedTool tool, JsonElement output) => TextAt(output, tool.Chat!.Reply);

    /// <summary>Any other value becomes its JSON. A missing value and null are empty.</summary>
    private static string TextAt(JsonElement document, string pointer) =>
        JsonPointer.Find(document, pointer) is { ValueKind: not JsonValueKind.Null } value ? value.AsString() ?? value.GetRawText() : "";
}
