using System.Text.Json;

namespace Coordination.Api;

/// <summary>What is new in a request of the AI SDK's <c>Chat</c>, which sends its whole history. The conversation has its own, so the rest is ignored.</summary>
/// <param name="ChatId">The conversation's key.</param>
/// <param name="MessageId">The id of a user's message, or the run of an assistant's message.</param>
/// <param name="IsAnswer">Whether it is an assistant's message, which the response continues.</param>
/// <param name="Text">The text of the message.</param>
/// <param name="Questions">The questions in the message that no response has settled.</param>
internal sealed record UiRequest(string? ChatId, string? MessageId, bool IsAnswer, string Text, IReadOnlyList<UiQuestion> Questions)
{
    /// <exception cref="ToolRefusal">The request is neither a new message of text nor an answer.</exception>
    public static UiRequest Read(JsonElement body)
    {
        if (body.At("trigger").AsString() is not (null or "submit-message"))
            throw new ToolRefusal(
                RefusalCode.InvalidRequest,
                "A turn cannot be regenerated, because it may have acted. Send a new message."
            );
        var named = body.At("messageId").AsString();
        var message = body.At("messages").AsItems().LastOrDefault(one => named is null || one.At("id").AsString() == named);
        if (message.At("role").AsString() is not (("user" or "assistant") and var role))
            throw new ToolRefusal(
                RefusalCode.InvalidRequest,
                "The member messages must end with a user's message, or with an answered question."
            );
        var parts = message.At("parts").AsItems().ToLookup(part => part.At("type").AsString());
        if (role == "user" && (!parts.Contains("text") || parts.Count > 1 || parts["text"].Any(part => part.At("text").AsString() is null)))
            throw new ToolRefusal(RefusalCode.InvalidInput, "A message must have text, and no other parts such as files.");
        return new UiRequest(
            body.At("id").AsString(),
            message.At("id").AsString(),
            role == "assistant",
            string.Join(role == "user" ? "\n" : "", parts["text"].Select(part => part.At("text").AsString())),
            [
                .. parts["dynamic-tool"]
                    .Where(part => part.At("providerExecuted").ValueKind != JsonValueKind.True)
                    .Select(part => new UiQuestion(part.At("toolCallId").AsString() ?? "", AnswerOf(part))),
            ]
        );
    }

    private static JsonElement? AnswerOf(JsonElement part) =>
        part.At("state").AsString() == "output-available" && part.TryGetProperty("output", out var output) ? output : null;
}
