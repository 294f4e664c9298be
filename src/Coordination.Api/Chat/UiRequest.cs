using System.Text.Json;

namespace Coordination.Api;

/// <summary>What is new in a request of the AI SDK's <c>Chat</c>, which sends its whole history. The conversation has its own, so the rest is ignored.</summary>
/// <param name="ChatId">The conversation's key.</param>
/// <param name="MessageId">The id of a user's message, or the run of an assistant's message.</param>
/// <param name="Parts">The message's text, and what an assistant's message has besides.</param>
internal sealed record UiRequest(string? ChatId, string? MessageId, IReadOnlyList<UiPart> Parts)
{
    private static readonly string[] OwnMembers = ["id", "messages", "trigger", "messageId"];

    /// <summary>Whether it is an assistant's message, which the response continues.</summary>
    public bool IsAnswer { get; init; }
    public bool Regenerates { get; init; }

    /// <summary>Whether the request names its message, as an edit does.</summary>
    public bool IsNamed { get; init; }
    public IReadOnlyList<ChatFile> Files { get; init; } = [];

    /// <summary>The members that the page has added; null if there are none.</summary>
    public JsonElement? Body { get; init; }

    public string Text => string.Join(IsAnswer ? "" : "\n", Parts.OfType<UiPart.Text>().Select(part => part.Value));

    /// <exception cref="ToolRefusal">The request is neither a user's message nor an answer.</exception>
    public static UiRequest Read(JsonElement body)
    {
        if (body.At("trigger").AsString() is not ((null or "submit-message" or "regenerate-message") and var trigger))
            throw new ToolRefusal(RefusalCode.InvalidRequest, "The trigger must be submit-message or regenerate-message.");
        var (regenerates, named) = (trigger == "regenerate-message", body.At("messageId").AsString());
        var message = body.At("messages").AsItems().LastOrDefault(one => regenerates || named is null || one.At("id").AsString() == named);
        if (message.At("role").AsString() is not (("user" or "assistant") and var role) || (regenerates && role != "user"))
            throw new ToolRefusal(
                RefusalCode.InvalidRequest,
                "The member messages must end with a user's message, or with an answered question."
            );
        var parts = message.At("parts").AsItems().ToLookup(part => part.At("type").AsString() == "file");
        if (
            role == "user"
            && (parts.Count == 0 || parts[false].Any(part => part.At("type").AsString() != "text" || part.At("text").AsString() is null))
        )
            throw new ToolRefusal(RefusalCode.InvalidInput, "A message must have text or files, and no other parts.");
        var added = body.AsMembers()
            .Where(member => !OwnMembers.Contains(member.Name))
            .ToDictionary(member => member.Name, member => member.Value, StringComparer.Ordinal);
        return new UiRequest(body.At("id").AsString(), message.At("id").AsString(), [.. parts[false].Select(UiPart.Read)])
        {
            IsAnswer = role == "assistant",
            Regenerates = regenerates,
            IsNamed = named is not null,
            Files = [.. parts[true].Select(ChatFile.Of)],
            Body = added.Count > 0 ? ToolJson.Of(added) : null,
        };
    }

    /// <summary>Returns the answer that the page has added to a question which no response has settled.</summary>
    public JsonElement? AnswerTo(RunQuestion question) =>
        Parts.OfType<UiPart.Tool>().FirstOrDefault(part => part.IsOpen && part.Id == question.Key)?.Output is { } answer
            ? JsonElement.Parse(answer)
            : null;
}
