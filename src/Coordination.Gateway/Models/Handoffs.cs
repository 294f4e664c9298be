using System.Text;
using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>Recognizes a handoff between a framework's agents by the texts that the framework writes, because a request declares it like any tool.</summary>
internal static class Handoffs
{
    /// <summary>Whether an offered function has the description of OpenAI Agents, or the usual name and no parameters. A transfer of money has some.</summary>
    public static bool IsOffer(string name, string description, JsonElement parameters) =>
        (
            description.StartsWith("Handoff to the ", StringComparison.Ordinal)
            && description.Contains(" agent to handle the request.", StringComparison.Ordinal)
        )
        || (
            (name.StartsWith("transfer_to_", StringComparison.Ordinal) || name.StartsWith("transfer_back_to_", StringComparison.Ordinal))
            && !parameters.At("properties").AsMembers().Any()
        );

    /// <summary>Whether a call has the result of a handoff.</summary>
    public static bool Is(FunctionCallContent call, string result) => IsOfOpenAIAgents(result) || IsOfLangGraph(call, result);

    private static bool IsOfOpenAIAgents(string result) =>
        result == "Multiple handoffs detected, ignoring this one."
        || UntrustedJson.Parse(Encoding.UTF8.GetBytes(result))?.AsMembers().ToList() is [{ Name: "assistant" }];

    /// <summary>The name alone would also match a transfer of money.</summary>
    private static bool IsOfLangGraph(FunctionCallContent call, string result) =>
        call.Arguments is null or { Count: 0 }
        && result
            .Replace("Successfully transferred ", "transfer_", StringComparison.Ordinal)
            .Replace(' ', '_')
            .Equals(call.Name, StringComparison.OrdinalIgnoreCase);
}
