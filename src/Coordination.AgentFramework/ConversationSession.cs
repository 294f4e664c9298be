using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>
/// Keeps an agent's session in a conversation: its messages as the history, and the rest in the state and the notes. A workflow's session fits only the
/// workflow that wrote it, so a workflow starts anew in each turn and gets the history as its input.
/// </summary>
internal sealed class ConversationSession(AIAgent agent, ConversationContext conversation, StoredResponses responses)
{
    private readonly JsonElement? inState = conversation.State<Saved>().Value?.AgentSession;

    /// <summary>The session of the previous turn, without its messages.</summary>
    public JsonElement? Stored => SessionMembers.Join(inState, conversation.Notes.Session);

    /// <summary>The agent that has written a workflow's answer. An agent takes a reply with another name, or none, for the user's.</summary>
    public string? Author { get; set; }

    /// <summary>Null if the agent stores its messages elsewhere.</summary>
    private InMemoryChatHistoryProvider? Provider =>
        agent.GetService<ChatClientAgent>()?.ChatHistoryProvider as InMemoryChatHistoryProvider;

    /// <summary>Gives the session its messages, and returns the input of the agent's first run.</summary>
    public ChatMessage[] Begin(AgentSession session, ChatMessage prompt)
    {
        conversation.Prompt = prompt.Text;
        conversation.IncludeInterrupted<AIAgentRequest>(request => request.Prompt);
        if (AgentRunOutput.IsWorkflow(session))
        {
            return [.. conversation.History.Append(prompt).Select(message => message.Clone())];
        }

        responses.OfSession = (session as ChatClientAgentSession)?.ConversationId;
        // Without an id, compaction takes a message that repeats the previous one for that one.
        prompt.MessageId = $"turn-{conversation.Turn}";

        // What unfinished turns have left is input, so that it also reaches a session whose messages are stored elsewhere.
        var known = conversation.History.Count - conversation.History.Reverse().TakeWhile(StoredResponses.IsAct).Count();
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
        if (AgentRunOutput.IsWorkflow(session))
        {
            conversation.History.Add(prompt);
            conversation.History.Add(new ChatMessage(ChatRole.Assistant, answer) { AuthorName = Author });
            return empty;
        }

        IEnumerable<ChatMessage>? copy = null;
        if (Provider is { } provider)
        {
            copy = LocalCopyOf(session);
            conversation.History.Clear();
            foreach (var message in copy ?? provider.GetMessages(session))
            {
                conversation.History.Add(message);
            }

            provider.SetMessages(session, []);
        }

        var rest = await agent.SerializeSessionAsync(session, cancellationToken: cancellationToken);
        (var small, conversation.Notes.Session) = SessionMembers.Split(copy is null ? rest : WithoutId(rest));
        if (inState is not { } before || !JsonElement.DeepEquals(before, small))
        {
            conversation.State<Saved>().Set(new Saved(small));
        }

        return empty;
    }

    /// <summary>The session's own property cannot be cleared.</summary>
    private static JsonElement WithoutId(JsonElement session)
    {
        var members = JsonObject.Create(session)!;
        members.Remove("conversationId");
        return JsonSerializer.SerializeToElement(members);
    }

    /// <summary>Returns the messages of a session that no provider stores any longer. They become its history, which the framework can compact.</summary>
    private IList<ChatMessage>? LocalCopyOf(AgentSession session) =>
        session is ChatClientAgentSession { ConversationId: { } id }
        && StoredResponses.IsLocal(id)
        && responses.ById.TryGetValue(id, out var copy)
            ? ForeignMessages
                .Adapt(HistoryRepair.ForStorage(ForeignMessages.Plain(copy.Messages), []), options: null, sdk: null, ForeignMessages.IsCall)
                .Prompt
            : null;

    /// <summary>The agent's tools may keep further members in the state.</summary>
    private sealed record Saved(JsonElement? AgentSession = null);
}
