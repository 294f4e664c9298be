using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>
/// The framework rebuilds an approved call from its agent's history, and the message keeps the mark of that source. The next agent of a workflow
/// therefore takes it for a part of its own history, and stores only the call's result.
/// </summary>
internal static class HandedOverCalls
{
    /// <summary>Removes that mark from the calls that another agent has passed to this run.</summary>
    public static void Keep(AgentRunContext? run)
    {
        foreach (var message in run?.RequestMessages ?? [])
        {
            if (
                message.AuthorName != run!.Agent.Name
                && message.Contents.Any(content => content is FunctionCallContent)
                && message.GetAgentRequestMessageSourceType() == AgentRequestMessageSourceType.ChatHistory
            )
            {
                message.AdditionalProperties = message.AdditionalProperties!.Clone();
                message.AdditionalProperties.Remove(AgentRequestMessageSourceAttribution.AdditionalPropertiesKey);
            }
        }
    }
}
