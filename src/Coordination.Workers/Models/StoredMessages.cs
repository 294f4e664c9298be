using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// A part of a conversation's history as it is stored: an array in the JSON of Microsoft.Extensions.AI. Further members of a content hold what the journal
/// knows of it too: the provider's own item, the kind of a tool's result, and the model of a fallback chain that has produced it. A further member of the last
/// message holds the change of the conversation's notes, which release 0.4 ignores.
/// </summary>
internal static class StoredMessages
{
    private const string Item = "coordination:providerItem";
    private const string ResultKind = "coordination:result";
    private const string Origin = "coordination:origin";
    private const string Notes = ConversationRules.NotesMember;

    private static readonly JsonSerializerOptions Compact = new() { Encoder = AgentJson.Options.Encoder };

    public static string Write(IEnumerable<ChatMessage> messages, Conversations? origins) =>
        new JsonArray([.. messages.Select(message => Write(message, origins))]).ToJsonString(Compact);

    /// <summary>Whether the error says that a message cannot be written or read as JSON.</summary>
    public static bool IsRefusal(Exception error) =>
        error is JsonException or NotSupportedException or InvalidOperationException or ArgumentException;

    public static IEnumerable<ChatMessage> Read(string part, Conversations origins)
    {
        foreach (var json in JsonElement.Parse(part).EnumerateArray().Where(json => !IsOnlyNotes(json)))
        {
            var message = json.Deserialize<ChatMessage>(ChatJson.Options)!;
            RecordedResponse.Unwrap(message.AdditionalProperties);
            ItemMessages.RestoreText(message);
            foreach (var (content, stored) in message.Contents.Zip(json.GetProperty("contents").EnumerateArray()))
            {
                Restore(content, stored, origins);
            }

            yield return message;
        }
    }

    /// <summary>Returns the number of messages in the parts if the list begins with all of them, or else null.</summary>
    public static int? PrefixLength(IEnumerable<string> parts, ChatMessage[] messages, Conversations origins)
    {
        var count = 0;
        foreach (var stored in parts.SelectMany(MessagesIn))
        {
            if (count == messages.Length || !JsonNode.DeepEquals(stored, Write(messages[count++], origins)))
            {
                return null;
            }
        }

        return count;
    }

    public static JsonElement? NotesIn(string part) =>
        part.Contains(Notes, StringComparison.Ordinal)
        && JsonElement.Parse(part).EnumerateArray().LastOrDefault().At(Notes) is { ValueKind: JsonValueKind.Array } notes
            ? notes
            : null;

    /// <summary>A part without messages gets a tool's message without contents, for which the SDKs of OpenAI and Anthropic send nothing.</summary>
    public static string WithNotes(string? part, JsonArray notes)
    {
        var messages = JsonNode.Parse(part ?? "[]")!.AsArray();
        if (messages.Count == 0)
        {
            messages.Add(Write(new ChatMessage(ChatRole.Tool, []), origins: null));
        }

        messages[^1]![Notes] = notes;
        return messages.ToJsonString(Compact);
    }

    /// <summary>Returns one part with the messages of all, and without their notes.</summary>
    public static string Join(IEnumerable<string> parts) => new JsonArray([.. parts.SelectMany(MessagesIn)]).ToJsonString(Compact);

    private static bool IsOnlyNotes(JsonElement message) =>
        message.TryGetProperty(Notes, out _)
        && message.At("role").AsString() == ChatRole.Tool.Value
        && !message.At("contents").AsItems().Any();

    private static IEnumerable<JsonNode> MessagesIn(string part)
    {
        foreach (var json in JsonElement.Parse(part).EnumerateArray().Where(json => !IsOnlyNotes(json)))
        {
            var message = JsonObject.Create(json)!;
            message.Remove(Notes);
            yield return message;
        }
    }

    private static JsonNode Write(ChatMessage message, Conversations? origins)
    {
        var json = JsonSerializer.SerializeToNode(message, ChatJson.Options)!;
        ItemMessages.OmitText(message, json);
        foreach (var (content, stored) in message.Contents.Zip(json["contents"]!.AsArray()))
        {
            if (ProviderItems.Write(content.RawRepresentation) is { } item && !IsOutdated(item["json"] as JsonObject, stored!))
            {
                stored![Item] = item;
            }

            if (content is FunctionResultContent { Result: { } result } && ToolResult.Write(result) is (var value, { } kind))
            {
                (stored!["result"], stored[ResultKind]) = (JsonSerializer.SerializeToNode(value), kind);
            }

            if (origins?.OriginOf(content)?.Model is { } model)
            {
                stored![Origin] = new JsonArray(model.Model, model.Provider, model.Endpoint);
            }
        }

        return json;
    }

    /// <summary>Whether the content was edited. An SDK would send the provider's item instead of it, with the text or the arguments from before.</summary>
    private static bool IsOutdated(JsonObject? item, JsonNode content)
    {
        var (text, arguments) = (item?["text"], item?["arguments"] ?? item?["input"]);
        try
        {
            return content["$type"]?.GetValue<string>() switch
            {
                "text" => text is JsonValue && !JsonNode.DeepEquals(text, content["text"]),
                "functionCall" => arguments is not null
                    && !JsonNode.DeepEquals(
                        arguments is JsonValue ? JsonNode.Parse(arguments.ToString()) : arguments,
                        content["arguments"] ?? new JsonObject()
                    ),
                _ => false,
            };
        }
        catch (JsonException)
        {
            // The model has sent no arguments, or unreadable ones.
            return false;
        }
    }

    private static void Restore(AIContent content, JsonElement stored, Conversations origins)
    {
        RecordedResponse.Unwrap(content.AdditionalProperties);
        content.RawRepresentation = stored.TryGetProperty(Item, out var item) ? ProviderItems.Read(item) : null;
        if (content is FunctionResultContent result && stored.TryGetProperty(ResultKind, out var kind))
        {
            result.Result = ToolResult.Read(stored.GetProperty("result"), kind.GetString());
        }

        if (stored.TryGetProperty(Origin, out var model))
        {
            origins.Restore(content, new ModelAddress(model[0].GetString(), model[1].GetString(), model[2].GetString()));
        }
    }
}
