using System.Text.Json;
using Coordination.Client;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>
/// Keeps an agent's session in a conversation: its messages as the history, and the rest as a member of the state. A workflow's session fits only the
/// workflow that wrote it, so a workflow starts anew in each turn and gets the history as its input.
/// </summary>
internal sealed class ConversationSession(AIAgent agent, ConversationContext conversation)
{
    private readonly JsonElement? stored = conversation.State<Saved>().Value?.AgentSession;

    /// <summary>The session of the previous turn, without its messages.</summary>
    public JsonElement? Stored => stored;

    /// <summary>Null if the agent stores its messages elsewhere.</summary>
    private InMemoryChatHistoryProvider? Provider =>
        agent.GetService<ChatClientAgent>()?.ChatHistoryProvider as InMemoryChatHistoryProvider;

    /// <summary>Gives the session its messages, and returns the input of the agent's first run.</summary>
    public ChatMessage[] Begin(AgentSession session, ChatMessage prompt)
    {
        conversation.Prompt = prompt.Text;
        if (AgentTurn.IsWorkflow(session))
        {
            return [.. conversation.History.Append(prompt).Select(message => message.Clone())];
        }

        // What unfinished turns have left is input, so that it also reaches a session whose messages are stored elsewhere.
        var known = conversation.History.Count - conversation.History.Reverse().TakeWhile(IsOfUnfinishedTurn).Count();
        List<ChatMessage> input = [.. conversation.History.Skip(known), prompt];
        while (conversation.History.Count > known)
        {
            conversation.History.RemoveAt(known);
        }

        // A new session may have messages of its own.
        if (known > 0)
        {
            Provider?.SetMessages(session, [.. conversation.History]);
        }

        return [.. input];
    }

    /// <summary>Moves the session into the conversation, and returns the empty session of the reply.</summary>
    public async Task<JsonElement> EndAsync(AgentSession session, ChatMessage prompt, string answer, CancellationToken cancellationToken)
    {
        var empty = JsonElement.Parse("{}");
        if (AgentTurn.IsWorkflow(session))
        {
            conversation.History.Add(prompt);
            conversation.History.Add(new ChatMessage(ChatRole.Assistant, answer));
            return empty;
        }

        if (Provider is { } provider)
        {
            conversation.History.Clear();
            provider.GetMessages(session).ForEach(conversation.History.Add);
            provider.SetMessages(session, []);
        }

        var rest = await agent.SerializeSessionAsync(session, cancellationToken: cancellationToken);
        if (stored is not { } before || !JsonElement.DeepEquals(before, rest))
        {
            conversation.State<Saved>().Set(new Saved(rest));
        }

        return empty;
    }

    private static bool IsOfUnfinishedTurn(ChatMessage message) =>
        message.AdditionalProperties?.ContainsKey(ConversationRules.UnfinishedMark) is true;

    /// <summary>The agent's tools may keep further members in the state.</summary>
    private sealed record Saved(JsonElement? AgentSession = null);
}
