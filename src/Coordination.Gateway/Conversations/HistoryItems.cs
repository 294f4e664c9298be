using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>
/// Converts between the items of a program's history, which are its framework's own JSON, and stored messages. An item travels inside a message
/// (<see cref="ItemMessages"/>), so that the limits, erasure and a .NET agent treat it like any other. Pure.
/// </summary>
internal static class HistoryItems
{
    public static ChatMessage MessageOf(JsonElement item)
    {
        // LangChain's messages have a type instead of a role.
        var role = (item.At("role").AsString() ?? item.At("type").AsString()) switch
        {
            "user" or "human" => ChatRole.User,
            "system" or "developer" => ChatRole.System,
            _ => ChatRole.Assistant,
        };
        return ItemMessages.Of(role, item);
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

    /// <summary>Whether the program gets the message. A tool's result may be anybody's text, so it does not become the assistant's.</summary>
    public static bool IsSeen(ChatMessage message) =>
        ItemMessages.ItemIn(message) is not null || (message.Role != ChatRole.Tool && ContentOf(message) is not "");

    /// <summary>Returns the message's item. One that the host or a .NET agent has written becomes a role with a text, which every format takes.</summary>
    public static JsonNode? ItemOf(ChatMessage message) =>
        ItemMessages.ItemIn(message) is { } json
            ? JsonNode.Parse(json)
            : new JsonObject { ["role"] = message.Role.Value, ["content"] = ContentOf(message) };

    private static string ContentOf(ChatMessage message)
    {
        var calls = message
            .Contents.OfType<FunctionCallContent>()
            .Select(call => $"[Called {call.Name} with {JsonSerializer.Serialize(call.Arguments, ChatJson.Readable)}.]");
        return string.Join(' ', calls.Prepend(message.Text)).Trim();
    }
}
