using System.Text.Json;

namespace Coordination.Gateway;

/// <summary>
/// Finds the functions of a request that may have a body in the program. A framework offers its own functions like any other, so they are recognized by their
/// form. The gateway still notices a function that only has such a form, after it has run.
/// </summary>
internal static class OfferedFunctions
{
    /// <summary>The beginnings of the <c>User-Agent</c> of the frameworks that run a function which they have forced the model to call.</summary>
    private static readonly string[] RunForcedCalls = ["Agents/", "ai/", "ai-sdk"];

    public static IEnumerable<string> In(JsonElement body, string? userAgent)
    {
        var functions = All(body);
        return IsExtraction(body, functions, userAgent)
            ? []
            : functions.Where(function => !IsBuiltIn(function)).Select(function => function.At("name").AsString()).OfType<string>();
    }

    /// <summary>Returns the names of the functions whose arguments are the model's structured output.</summary>
    public static IEnumerable<string> ForOutput(JsonElement body, string? userAgent)
    {
        var functions = All(body);
        return (IsExtraction(body, functions, userAgent) ? functions : functions.Where(IsOutput))
            .Select(function => function.At("name").AsString())
            .OfType<string>();
    }

    /// <summary>Returns the names of the functions that take arguments.</summary>
    public static IEnumerable<string> WithParameters(JsonElement body) =>
        All(body)
            .Where(function => ToolScopes.HasParameters(ParametersOf(function)))
            .Select(function => function.At("name").AsString())
            .OfType<string>();

    private static List<JsonElement> All(JsonElement body) => [.. FunctionsIn(body.At("tools")), .. body.At("functions").AsItems()];

    private static bool IsExtraction(JsonElement body, List<JsonElement> functions, string? userAgent) =>
        functions.Count == 1
        && body.At("tool_choice").At("type").AsString() is "function" or "tool"
        && !RunForcedCalls.Any(start => userAgent?.StartsWith(start, StringComparison.Ordinal) is true);

    private static JsonElement ParametersOf(JsonElement function) =>
        function.At("parameters") is { ValueKind: JsonValueKind.Object } given ? given : function.At("input_schema");

    private static IEnumerable<JsonElement> FunctionsIn(JsonElement tools) =>
        tools
            .AsItems()
            .SelectMany(tool =>
                tool.At("type").AsString() switch
                {
                    "namespace" => FunctionsIn(tool.At("tools")),
                    null => [tool],
                    ("function" or "custom") and var type => [tool.At(type) is { ValueKind: JsonValueKind.Object } inner ? inner : tool],
                    _ => [],
                }
            );

    private static bool IsBuiltIn(JsonElement function)
    {
        var (name, description) = (function.At("name").AsString() ?? "", function.At("description").AsString() ?? "");
        var parameters = ParametersOf(function);
        return IsHandoff(name, description, parameters)
            // An agent as a tool of OpenAI Agents in Python. Its own requests are journaled and judged.
            || parameters.At("title").AsString() == "AgentAsToolInput"
            || IsOutput(function);
    }

    /// <summary>Whether it is the structured output of the AI SDK for Anthropic, or that of Pydantic AI.</summary>
    private static bool IsOutput(JsonElement function) =>
        function.At("name").AsString() is { } name
        && (
            (name, function.At("description").AsString()) is ("json", "Respond with a JSON object.")
            || name.StartsWith("final_result", StringComparison.Ordinal)
        );

    /// <summary>Whether it has the description of OpenAI Agents, or the usual name and no parameters. A transfer of money has some.</summary>
    private static bool IsHandoff(string name, string description, JsonElement parameters) =>
        (
            description.StartsWith("Handoff to the ", StringComparison.Ordinal)
            && description.Contains(" agent to handle the request.", StringComparison.Ordinal)
        )
        || (
            (name.StartsWith("transfer_to_", StringComparison.Ordinal) || name.StartsWith("transfer_back_to_", StringComparison.Ordinal))
            && !parameters.At("properties").AsMembers().Any()
        );
}
