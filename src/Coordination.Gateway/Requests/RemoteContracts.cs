using System.Globalization;
using System.Text.Json;
using Coordination.Contracts;

namespace Coordination.Gateway;

/// <summary>Contracts that are given as names and schemas instead of types.</summary>
internal static class RemoteContracts
{
    public static AgentContract<JsonElement, JsonElement> Named(string name) =>
        name.Split(".v") is [var type, var major] && int.TryParse(major, NumberStyles.None, CultureInfo.InvariantCulture, out var version)
            ? new(type, version)
            : throw new ArgumentException($"'{Text.Bounded(name, 100)}' is not a contract name such as 'payer.v1'.", nameof(name));

    /// <summary>Reads a message's <c>contract</c>, and its <c>agentType</c> if the contract has a name of its own.</summary>
    public static AgentContract<JsonElement, JsonElement> Of(JsonElement json) =>
        json.TextOrNull("agentType") is { } agentType ? new(agentType) { Name = json.Text("contract") } : Named(json.Text("contract"));

    /// <summary>Returns why a step's input does not fit, or null. A caller with a newer type writes its unset members as null, which this agent need not know.</summary>
    public static string? InputFault(JsonElement schema, JsonElement input) =>
        Describe(JsonShape.Problems(schema, input, "input")) is { } fault
        && JsonShape.Problems(schema, WithoutNulls(input), "input").Count > 0
            ? fault
            : null;

    /// <summary>Returns why the agent would act without a value that its caller has given, or null.</summary>
    public static string? DroppedInput(JsonElement schema, JsonElement input) =>
        SchemaMatch.Dropped(WithoutNulls(input), schema) is { } member
            ? $"The input has the member '{Text.Bounded(member, 40)}', which the agent's input schema does not declare. "
                + "Omit or declare it, or accept any member with Pydantic's extra=\"allow\" or Zod's looseObject."
            : null;

    public static string? OutputFault(JsonElement schema, JsonElement output) =>
        Describe(JsonShape.Problems(schema, output, "output", allowUnknownMembers: true));

    /// <summary>Also checks bounds and patterns: a person can correct a refused answer, but one that the program cannot read fails its step.</summary>
    public static string? AnswerFault(JsonElement schema, JsonElement answer)
    {
        try
        {
            return Describe(new JsonShapeCheck(schema, allowUnknownMembers: false, SchemaConstraints.Violation).Run(answer, "answer"));
        }
        catch (Exception error) when (error is ArgumentException or InvalidOperationException)
        {
            // The schema has a pattern or a bound that only the program can read.
            return Describe(JsonShape.Problems(schema, answer, "answer"));
        }
    }

    private static string? Describe(IReadOnlyList<ShapeProblem> problems) =>
        problems.Count == 0 ? null : string.Join(" ", problems.Take(5).Select(problem => $"{problem.Path}: {problem.Message}"));

    private static JsonElement WithoutNulls(JsonElement json) => JsonSerializer.SerializeToElement(ArgumentHash.WithoutNulls(json));
}
