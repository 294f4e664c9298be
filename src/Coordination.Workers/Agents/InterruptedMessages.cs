using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>The messages of turns that ended before their agent had added them. Each has a placeholder as its text, and carries the turn's input.</summary>
internal static class InterruptedMessages
{
    public const string Warning =
        "A turn ended before the agent had added its message to the history, so the model sees a placeholder. "
        + "Call context.Conversation.IncludeInterrupted before you use the history.";

    public static bool IsWithheld(ChatMessage message) =>
        message.AdditionalProperties?.ContainsKey(ConversationRules.InterruptedInput) is true;

    /// <summary>Returns a withheld message with its text and without its input. An input that does not fit the type keeps the placeholder.</summary>
    public static ChatMessage WithText<TInput>(ChatMessage message, Func<TInput, string> textOf)
    {
        var properties = message.AdditionalProperties!.Clone();
        properties.Remove(ConversationRules.InterruptedInput);
        var input = Read<TInput>($"{message.AdditionalProperties[ConversationRules.InterruptedInput]}");
        return new ChatMessage(message.Role, input is [var one] ? ActMessages.Bounded(textOf(one)) : message.Text)
        {
            MessageId = message.MessageId,
            AdditionalProperties = properties,
        };
    }

    private static TInput[] Read<TInput>(string json)
    {
        try
        {
            return AgentJson.Read<TInput>(JsonElement.Parse(json), AgentJson.Tolerant) is { } input ? [input] : [];
        }
        catch (JsonException)
        {
            return [];
        }
    }
}
