using System.Text.Json;

namespace Coordination.Workers;

/// <summary>Tells a model which format a string of its answer lacks. The texts are part of journal keys.</summary>
internal static class ExpectedFormats
{
    /// <summary>Returns the problem with the format that the schema requires at its path, or unchanged if there is none.</summary>
    /// <param name="problem">From <see cref="AgentValue"/>, such as <c>answer.lines[0].due: the value does not fit the contract (Bill).</c></param>
    /// <param name="schema">The schema of the whole answer.</param>
    public static string NamedIn(string problem, JsonElement schema)
    {
        if (problem.Split(": ", 2) is not [var path, var fault] || !fault.StartsWith(JsonErrors.Misfit, StringComparison.Ordinal))
        {
            return problem;
        }

        var found = path.Split('.', '[')
            .Skip(1)
            .Aggregate(
                (JsonElement?)schema,
                (parent, name) =>
                    name.EndsWith(']') ? In(parent, "items") : In(In(parent, "properties"), name) ?? In(parent, "additionalProperties")
            );
        var format = In(found, "format")?.ToString();
        return ExampleOf(format) is { } example ? $"{path}: the value does not have the format \"{format}\" (such as {example})." : problem;
    }

    private static string? ExampleOf(string? format) =>
        format switch
        {
            "uuid" => "123e4567-e89b-12d3-a456-426614174000",
            "date" => "2030-12-31",
            "date-time" => "2030-12-31T23:59:00Z",
            "time" => "23:59:00",
            "uri" => "https://example.com/page",
            _ => null,
        };

    private static JsonElement? In(JsonElement? parent, string name) =>
        parent is { ValueKind: JsonValueKind.Object } members && members.TryGetProperty(name, out var member) ? member : null;
}
