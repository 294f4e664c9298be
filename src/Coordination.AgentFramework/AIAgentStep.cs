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
        context.SessionIfAny?.Swallowed.IncludesFinalFailures = true;
        context.SessionIfAny?.Failures.RequiresDeclarations = true;
        var agent = factory.Create(context);
        var conversation = context.IsInConversation
            ? new ConversationSession(agent, context.Conversation, context.SessionIfAny!.Conversations.Stored)
            : null;
        var session =
            (conversation?.Stored ?? input.Session) is { ValueKind: JsonValueKind.Object } stored
            && (conversation is null || stored.GetPropertyCount() > 0)
                ? await agent.DeserializeSessionAsync(stored, cancellationToken: cancellationToken)
                : await agent.CreateSessionAsync(cancellationToken);
        var isWorkflow = AgentRunOutput.IsWorkflow(session);
        // A workflow runs its agent for each response by itself, and the agent then rejects the calls that still lack theirs.
        context.SessionIfAny?.TakesOneApproval = isWorkflow;
        context.SessionIfAny?.UnansweredCalls?.IncludesAnswered = isWorkflow;
        List<AgentResponseUpdate> updates = [];
        var prompt = new ChatMessage(ChatRole.User, input.Prompt);
        var result = await RunAsync(conversation?.Begin(session, prompt) ?? [prompt], continues: false);
        for (var round = 1; result.Requests is { Count: > 0 } requests; round++)
        {
            var decisions = new ChatMessage { Role = ChatRole.User };
            foreach (var request in requests)
            {
                decisions.Contents.Add(request.CreateResponse(await IsApprovedAsync(request, context)));
            }

            result = await RunAsync([decisions], continues: isWorkflow && WorkflowResumption.Prepare(session, context.SessionIfAny, round));
        }

        SettledApprovals.Remove(agent, session);
        return new AIAgentReply
        {
            Text = BadCharacters.Replace(result.Text),
            Session = conversation is null
                ? BadCharacters.Replace(await agent.SerializeSessionAsync(session, cancellationToken: cancellationToken))
                : await conversation.EndAsync(session, prompt, result.Text, cancellationToken),
        };

        async Task<AgentRunOutput> RunAsync(ChatMessage[] messages, bool continues)
        {
            SettledApprovals.Remove(agent, session);
            // Only a workflow's stream has its exceptions.
            if (factory.PublishAs is null && !isWorkflow)
            {
                return AgentRunOutput.Of(await agent.RunAsync(messages, session, cancellationToken: cancellationToken));
            }

            updates = continues ? updates : [];
            var earlier = updates.Count;
            await foreach (var update in agent.RunStreamingAsync(messages, session, cancellationToken: cancellationToken))
            {
                if (isWorkflow)
                {
                    AgentRunOutput.ThrowIfFailure(update);
                }

                if (factory.PublishAs is { } name)
                {
                    context.Publish(update.Text, name);
                }

                updates.Add(update);
            }

            return isWorkflow
                ? AgentRunOutput.OfWorkflow(
                    updates,
                    earlier,
                    prefersOutputs: factory.PublishAs is null,
                    isLegacy: context.SessionIfAny?.Policy.HasHistory is false
                )
                : AgentRunOutput.Of(updates.ToAgentResponse());
        }
    }

#pragma warning disable MEAI001 // RequiresConfirmation is the only sign that a call merely shares its response with one that needs approval.
    private static async Task<bool> IsApprovedAsync(ToolApprovalRequestContent request, AgentContext context) =>
        !request.RequiresConfirmation
        || request.ToolCall switch
        {
            FunctionCallContent call => await context.Questions.GrantAsync(call.CallId, call.Name, call.Arguments),
            McpServerToolCallContent call => await context.Questions.ApproveAsync(
                $"{call.Name} of MCP server {call.ServerName}",
                call.Arguments
            )
                is not null,
            var other => throw new PermanentFailure(
                $"The agent asks to approve a {other.GetType().Name}, which cannot be shown to a person."
            ),
        };
#pragma warning restore MEAI001
}
