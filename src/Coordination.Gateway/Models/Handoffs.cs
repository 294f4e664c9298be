using System.Text;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway;

/// <summary>Recognizes a handoff between a framework's agents by the result that the framework writes, because a request declares it like any tool.</summary>
internal static class Handoffs
{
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
