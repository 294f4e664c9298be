using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Api;

/// <summary>A question that a turn's caller has answered. The turn keeps it for chat pages, because a run does not keep an answered question.</summary>
/// <param name="Key">As <see cref="RunQuestion.Key"/>.</param>
/// <param name="RunId">The run that has asked.</param>
/// <param name="StepId">The step that has asked.</param>
/// <param name="Question">What the page was shown.</param>
/// <param name="Answer">The first answer.</param>
/// <param name="TextLength">How much of the turn's text precedes it.</param>
/// <param name="TextHash">The hash of that text.</param>
internal sealed record TurnAnswer(
    string Key,
    Guid RunId,
    string StepId,
    JsonElement Question,
    JsonElement Answer,
    int TextLength,
    string TextHash
)
{
    private const int MaxStored = 1024 * 1024;

    public static TurnAnswer Of(RunQuestion question, JsonElement answer, string precedingText) =>
        new(question.Key, question.RunId, question.StepId, Describe(question), answer, precedingText.Length, HashOf(precedingText));

    /// <summary>Returns a question as a page gets it.</summary>
    public static JsonElement Describe(RunQuestion question) =>
        JsonSerializer.SerializeToElement(
            new
            {
                question.Asked.QuestionId,
                text = question.Open.Question,
                question.Open.Subject,
                question.Asked.Schema,
            },
            JsonSerializerOptions.Web
        );

    public static IReadOnlyList<TurnAnswer> Read(string? lines) =>
        [
            .. (lines ?? "")
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => JsonSerializer.Deserialize<TurnAnswer>(line, JsonSerializerOptions.Web)!),
        ];

    /// <summary>Returns the question's place in a text. It precedes a reply that has replaced the published text with another.</summary>
    public int PlaceIn(string text) => text.Length >= TextLength && HashOf(text[..TextLength]) == TextHash ? TextLength : 0;

    public Sql AppendTo(Guid turn)
    {
        var line = JsonSerializer.Serialize(this, JsonSerializerOptions.Web) + "\n";
        return $"""
            UPDATE coordination.conversation_turn SET answers = COALESCE(answers, '') || {line}
            WHERE run_id = {turn} AND length(COALESCE(answers, '')) < {MaxStored:literal}
            """;
    }

    private static string HashOf(string text) => Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
