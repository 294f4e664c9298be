using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>
/// A message that carries an item of a Python or TypeScript agent's history, which is the JSON of that agent's framework. The message's text repeats the
/// item's, so it is stored empty and derived when it is read. The gateways of releases 0.5 and 0.6 give their programs only the item. Pure.
/// </summary>
internal static class ItemMessages
{
    private const string Property = "coordination:item";

    public static ChatMessage Of(ChatRole role, JsonElement item) =>
        new(role, [new TextContent(TextOf(item))]) { AdditionalProperties = new() { [Property] = item.GetRawText() } };

    /// <summary>Returns null if the host or a .NET agent has written the message.</summary>
    public static string? ItemIn(ChatMessage message) => message.AdditionalProperties?.GetValueOrDefault(Property) as string;

    /// <summary>Removes the text from a message's JSON, unless a .NET agent has edited it.</summary>
    public static void OmitText(ChatMessage message, JsonNode json)
    {
        if (message.Contents is not [TextContent content] || TextOf(ItemIn(message)) is not { } text)
        {
            return;
        }

        if (content.Text == text)
        {
            json["contents"]![0]!["text"] = "";
        }
        else if (content.Text is "")
        {
            // A text that was removed must not come back from the item.
            json["additionalProperties"]!.AsObject().Remove(Property);
        }
    }

    public static void RestoreText(ChatMessage message)
    {
        if (message.Contents is [TextContent { Text: "" } content] && TextOf(ItemIn(message)) is { } text)
        {
            content.Text = text;
        }
    }

    /// <summary>Whether a part of a history has a text beside its item, as releases 0.5 and 0.6 have stored it.</summary>
    public static bool RepeatsText(string part) =>
        part.Contains(Property, StringComparison.Ordinal)
        && JsonElement
            .Parse(part)
            .AsItems()
            .Any(message =>
                message.At("contents").AsItems().FirstOrDefault().At("text").AsString() is { Length: > 0 } text
                && text == TextOf(message.At("additionalProperties").At(Property).AsString())
            );

    private static string? TextOf(string? item) =>
        item is not null && UntrustedJson.Parse(Encoding.UTF8.GetBytes(item)) is { } json ? TextOf(json) : null;

    private static string TextOf(JsonElement item) =>
        item.At("content").AsString() ?? string.Concat(item.At("content").AsItems().Select(part => part.At("text").AsString()));
}
