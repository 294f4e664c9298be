using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>Validates an answer against the schema of its request. The verdict is recorded with the answer, so that a later release replays it. Pure.</summary>
internal static class StructuredAnswers
{
    public const string Property = "coordination:problem";

    public static string? RecordedProblem(ChatResponse answer) => answer.AdditionalProperties?.GetValueOrDefault(Property) as string;

    /// <summary>Returns what is wrong with the text, for the model to read; null if nothing is.</summary>
    public static string? ProblemOf(JsonElement schema, string text)
    {
        if (UntrustedJson.Parse(Encoding.UTF8.GetBytes(text)) is not { } value)
        {
            return "It is not JSON. Write nothing but JSON, without a code block.";
        }

        var problems = new JsonShapeCheck(schema, allowUnknownMembers: false, Violation) { IsResponseFormat = true }.Run(value, "answer");
        return problems is [] ? null : Text.Bounded(string.Join(' ', problems.Select(one => $"{one.Path}: {one.Message}")), 500);
    }

    private static string? Violation(JsonElement schema, JsonElement value)
    {
        try
        {
            var format = schema.At("format").AsString();
            return value.AsString() is { } text && !HasFormat(text, format)
                ? $"It must have the format \"{format}\"."
                : SchemaConstraints.Violation(schema, value);
        }
        catch (Exception error) when (error is ArgumentException or InvalidOperationException)
        {
            // The client still validates a pattern or a bound that .NET cannot read.
            return null;
        }
    }

    private static bool HasFormat(string text, string? format) =>
        format switch
        {
            "uuid" => Guid.TryParse(text, out _),
            "date" => DateOnly.TryParseExact(text, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out _),
            "date-time" => text.Length > 10
                && HasFormat(text[..10], "date")
                && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out _),
            _ => true,
        };
}
