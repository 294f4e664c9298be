using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>What a step asks an <see cref="AIAgent"/>.</summary>
public sealed record AIAgentRequest
{
    /// <summary>The user's message.</summary>
    [MinLength(1)]
    public required string Prompt { get; init; }

    /// <summary>The session an earlier step returned; null begins one. A conversation uses it only until it has a session of its own.</summary>
    public JsonElement? Session { get; init; }
}

/// <summary>What it answered.</summary>
public sealed record AIAgentReply
{
    /// <summary>The answer's text.</summary>
    public required string Text { get; init; }

    /// <summary>The session so far: the input of the step that continues it. It is empty in a turn of a conversation, which stores it itself.</summary>
    public required JsonElement Session { get; init; }
}

/// <summary>
/// Hosts an <see cref="AIAgent"/> as an agent. The framework's agent keeps nothing: its session is read from the step's input and returned with its output, so whichever
/// worker has the next step goes on with it. A tool call that requires approval becomes a durable question.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AIAgentStep<TFactory>(TFactory factory) : IAgent<AIAgentRequest, AIAgentReply>
    where TFactory : class, IAIAgentFactory
{
    /// <inheritdoc/>
    public async Task<AIAgentReply> ExecuteAsync(AIAgentRequest input, AgentContext context, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(input);
        ArgumentNullException.ThrowIfNull(context);
        AgentRun.EndAtFailures(context);
        var agent = factory.Create(context);
        var conversation = context.IsInConversation
            ? new ConversationSession(agent, context.Conversation, context.SessionIfAny!.Conversations.Stored)
            : null;
        var session =
            (conversation?.Stored ?? input.Session) is { ValueKind: JsonValueKind.Object } stored
            && (conversation is null || stored.GetPropertyCount() > 0)
                ? await agent.DeserializeSessionAsync(stored, cancellationToken: cancellationToken)
                : await agent.CreateSessionAsync(cancellationToken);
        var prompt = new ChatMessage(ChatRole.User, input.Prompt);
        var run = new AgentRun(agent, session, context, factory.PublishAs);
        var text = await run.AnswerAsync(conversation?.Begin(session, prompt) ?? [prompt], cancellationToken);
        return new AIAgentReply
        {
            Text = BadCharacters.Replace(text),
            Session = conversation is null
                ? BadCharacters.Replace(await agent.SerializeSessionAsync(session, cancellationToken: cancellationToken))
                : await conversation.EndAsync(session, prompt, text, cancellationToken),
        };
    }
}
