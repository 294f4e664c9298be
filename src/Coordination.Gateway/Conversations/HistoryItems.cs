using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>
/// Converts between the items of a program's history, which are its framework's own JSON, and stored messages. An item travels inside a message with its role and
/// its text, so that the monitor, the limits and erasure treat it like any other. Pure.
/// </summary>
internal static class HistoryItems
{
    private const string Property = "coordination:item";

    public static ChatMessage MessageOf(JsonElement item)
    {
        // LangChain's messages have a type instead of a role.
        var role = (item.At("role").AsString() ?? item.At("type").AsString()) switch
        {
            "user" or "human" => ChatRole.User,
            "system" or "developer" => ChatRole.System,
            _ => ChatRole.Assistant,
        };
        var content = item.At("content");
        var text = content.AsString() ?? string.Concat(content.AsItems().Select(part => part.At("text").AsString()));
        return new(role, [new TextContent(text)]) { AdditionalProperties = new() { [Property] = item.GetRawText() } };
    }

    /// <summary>Returns the ids of the calls whose results an item has, in the formats of the providers and the frameworks.</summary>
    public static IEnumerable<string> ResultIdsIn(JsonElement item) =>
        from part in item.At("content").AsItems().Prepend(item)
        let id = part.At("type").AsString() switch
        {
            "function_call_output" => part.At("call_id"),
            "function_call_result" => part.At("callId"),
            "tool-result" => part.At("toolCallId"),
            "tool_result" => part.At("tool_use_id"),
            _ => part.At("tool_call_id"),
        }
        where id.AsString() is not null
        select id.AsString()!;

    /// <summary>
    /// Returns the message's item; null if the program does not see it. A message that the host or a .NET agent has written becomes a role with a text, which
    /// every format takes. A tool's result may be anybody's text, so it does not become the assistant's.
    /// </summary>
    public static JsonElement? ItemOf(ChatMessage message)
    {
        if (message.AdditionalProperties?.GetValueOrDefault(Property) is string json)
        {
            return JsonElement.Parse(json);
        }

        var calls = message
            .Contents.OfType<FunctionCallContent>()
            .Select(call => $"[Called {call.Name} with {JsonSerializer.Serialize(call.Arguments, ChatJson.Readable)}.]");
        var content = string.Join(' ', calls.Prepend(message.Text)).Trim();
        return message.Role == ChatRole.Tool || content is ""
            ? null
            : JsonSerializer.SerializeToElement(new { role = message.Role.Value, content });
    }
}
