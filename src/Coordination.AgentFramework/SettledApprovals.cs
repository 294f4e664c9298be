using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>
/// The framework knows that an approval is settled only by the result of its call. Once a context provider has compacted that result, the framework takes
/// the request for an open one, and fails every later run. No model sees approvals, so the session can do without the settled ones.
/// </summary>
internal static class SettledApprovals
{
    /// <summary>Removes them from the session of an agent with context providers. Compaction then rebuilds its own copy of the messages.</summary>
    public static void Remove(AIAgent agent, AgentSession session)
    {
        if (
            session is ChatClientAgentSession { ConversationId: null }
            && agent.GetService<ChatClientAgent>()
                is { AIContextProviders.Count: > 0, ChatHistoryProvider: InMemoryChatHistoryProvider provider }
        )
        {
            provider.SetMessages(session, Without(provider.GetMessages(session)));
        }
    }

    /// <summary>Only a later result counts, because some providers give many calls the same id.</summary>
    private static List<ChatMessage> Without(IEnumerable<ChatMessage> messages)
    {
        var answered = new HashSet<string>(StringComparer.Ordinal);
        var kept = new Stack<ChatMessage>();
        foreach (var message in messages.Reverse())
        {
            answered.UnionWith(message.Contents.OfType<FunctionResultContent>().Select(result => result.CallId));
            if (CallPairs.With(message, message.Contents.Where(content => !IsSettled(content))) is { } rest)
            {
                kept.Push(rest);
            }
        }

        return [.. kept];

        bool IsSettled(AIContent content) =>
            ((content as ToolApprovalRequestContent)?.ToolCall ?? (content as ToolApprovalResponseContent)?.ToolCall)
                is FunctionCallContent call
            && answered.Contains(call.CallId);
    }
}
