using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Coordination.Api;

/// <summary>A client's message. Pure.</summary>
/// <param name="Id">Makes the message safe to repeat.</param>
/// <param name="ContextId">The conversation, if the client names one.</param>
/// <param name="TaskId">The task whose question the message answers; null for a new task.</param>
/// <param name="Texts">The text parts.</param>
/// <param name="Data">The data part.</param>
internal sealed record A2AMessage(string Id, string? ContextId, string? TaskId, IReadOnlyList<string> Texts, JsonElement? Data)
{
    /// <summary>The conversation's key. A first message that is repeated gets the same one.</summary>
    public string ConversationKey => ContextId ?? Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Id)), 0, 16);

    /// <summary>Reads the message from the parameters of <c>SendMessage</c>.</summary>
    /// <exception cref="A2AError">The message is invalid, or asks for something that is not served.</exception>
    public static A2AMessage In(JsonElement parameters)
    {
        var (message, configuration) = (parameters.At("message"), parameters.At("configuration"));
        // Previews of the .NET client use the shorter name.
        if (IsSet(configuration.At("taskPushNotificationConfig")) || IsSet(configuration.At("pushNotificationConfig")))
            throw A2AError.NoPushNotifications();
        var id = Name(message, "messageId") ?? throw Invalid("The message needs a messageId.");
        if (message.At("role").AsString() != "ROLE_USER")
            throw Invalid("The message's role must be ROLE_USER.");
        var parts = message.At("parts").AsItems().ToList();
        if (parts.Any(part => IsSet(part.At("raw")) || IsSet(part.At("url"))))
            throw new A2AError(A2ACode.ContentTypeNotSupported, "This agent takes no files. Send text or data.");
        var texts = parts.Select(part => part.At("text").AsString()).OfType<string>().ToList();
        var data = parts.Select(part => part.At("data")).Where(IsSet).ToList();
        if (parts.Count == 0 || data.Count > 1 || texts.Count + data.Count != parts.Count)
            throw Invalid("The message needs text parts or one data part.");
        return new(id, Name(message, "contextId"), Name(message, "taskId"), texts, data is [var only] ? only : null);
    }

    /// <summary>What a repeat of the message must match.</summary>
    public string Content => InputIdentity.Of(ToolJson.Of(new { Texts, Data }));

    /// <summary>The key of the question that the data part names; null if it names none.</summary>
    public string? Question => Data?.At("question").AsString();

    /// <summary>Returns the key of the question that the message answers, and the answer. Plain text answers the only open question.</summary>
    public (string Question, JsonElement Value) Answer(IReadOnlyList<RunQuestion> open)
    {
        if (Data is { } data && Question is { } question && IsSet(data.At("answer")))
            return (question, data.At("answer"));
        return (Data, open) switch
        {
            (null, [var only]) => (only.Key, ValueOf(string.Join('\n', Texts), only.Asked.Schema)),
            (null, []) => throw Invalid("The task has no open question. Read its status with GetTask."),
            _ => throw Invalid(
                """This answer needs the data part {"question": ID, "answer": VALUE}, with the id from the task's status."""
            ),
        };
    }

    /// <summary>Reads a text as the first of these that fits the question: a string, yes or no, and JSON.</summary>
    private static JsonElement ValueOf(string text, JsonElement? schema)
    {
        var word = text.Trim().TrimEnd('.', '!').ToUpperInvariant();
        JsonElement?[] readings =
        [
            ToolJson.Of(text),
            word is "YES" or "TRUE" or "NO" or "FALSE" ? ToolJson.Of(word is "YES" or "TRUE") : null,
            UntrustedJson.Parse(Encoding.UTF8.GetBytes(text)),
        ];
        return readings.FirstOrDefault(one =>
                one is { } value && (schema is not { } rules || JsonShape.Problems(rules, value, "answer").Count == 0)
            ) ?? readings[0]!.Value;
    }

    /// <summary>An empty string is ProtoJSON's form of an absent one.</summary>
    private static string? Name(JsonElement message, string member) =>
        IsSet(message.At(member))
            ? message.At(member).AsString() switch
            {
                null => throw Invalid($"The message's {member} must be a string."),
                "" => null,
                var name => name,
            }
            : null;

    private static bool IsSet(JsonElement value) => value.ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null);

    private static A2AError Invalid(string message) => new(A2ACode.InvalidParams, message);
}
