using System.Text.Json;
using Coordination.Contracts.V1;

namespace Coordination.Operations;

/// <summary>Open questions for people to read.</summary>
internal static class Questions
{
    private static readonly string[] Verdicts = ["happened", "did-not-happen", "compensate"];

    /// <summary>The effect a question is about; null where it is about none.</summary>
    public static string? EffectOf(string questionId) =>
        questionId.StartsWith(InputRequired.EffectQuestion, StringComparison.Ordinal)
            ? questionId[InputRequired.EffectQuestion.Length..].Split(':')[0]
            : null;

    /// <param name="question">As the agent asked it.</param>
    /// <param name="askedAt">When.</param>
    /// <param name="irreversible">It is about an effect that nothing undoes: to undo it is no answer.</param>
    public static QuestionView View(JsonElement question, DateTimeOffset? askedAt, bool irreversible = false)
    {
        string? Member(string name) =>
            question.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
        string? Value(string name) => question.TryGetProperty(name, out var value) ? QuestionValue.TextOf(value) : null;
        var (text, id) = (Member("fullText") ?? Member("question") ?? "", Member("questionId") ?? "");
        // What is asked about an effect is answered by a verdict, in words of its own.
        var isOfEffect = EffectOf(id) is not null;
        var schema = !isOfEffect && question.TryGetProperty("answerSchema", out var asks) ? asks : (JsonElement?)null;
        return new QuestionView(
            text,
            isOfEffect ? (irreversible ? Verdicts[..2] : Verdicts)
                : schema is { } known ? Options(known)
                : null,
            askedAt
        )
        {
            Schema = FormSchema.Of(schema),
            Subject = Value("subject"),
            Assignee = Member("assignee"),
            DefaultAnswer = Value("defaultAnswer"),
        };
    }

    // Only where the schema is a list of texts: everything else is written by hand.
    private static List<string>? Options(JsonElement schema) =>
        schema.ValueKind == JsonValueKind.Object
        && schema.TryGetProperty("enum", out var values)
        && values.ValueKind == JsonValueKind.Array
        && values.EnumerateArray().All(value => value.ValueKind == JsonValueKind.String)
            ? [.. values.EnumerateArray().Select(value => value.GetString()!)]
            : null;
}
