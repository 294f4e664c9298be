using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>Runs an agent to its answer. Each request for approval becomes a durable question.</summary>
/// <param name="agent">The agent or workflow.</param>
/// <param name="session">Its session.</param>
/// <param name="context">The attempt's context.</param>
/// <param name="publishAs">If set, the agent streams its answer, and the live feed gets the text under this name.</param>
internal sealed class AgentRun(AIAgent agent, AgentSession session, AgentContext context, string? publishAs)
{
    private readonly bool isWorkflow = AgentRunOutput.IsWorkflow(session);
    private List<AgentResponseUpdate> updates = [];

    /// <summary>Whether a workflow's other requests become questions too. Otherwise they stay unanswered.</summary>
    public bool AsksForInput { get; init; }

    /// <summary>Whether a stream has yielded anything.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>The name of the agent that has streamed the last text.</summary>
    public string? Author => updates.FindLast(update => update.Text.Length > 0)?.AuthorName;

    /// <summary>A hosted agent has no code of its own that could handle a failure.</summary>
    public static void EndAtFailures(AgentContext context)
    {
        context.SessionIfAny?.Swallowed.IncludesFinalFailures = true;
        context.SessionIfAny?.Failures.RequiresDeclarations = true;
    }

    public async Task<string> AnswerAsync(ChatMessage[] input, CancellationToken cancellationToken)
    {
        // A workflow runs its agent for each response by itself, and the agent then rejects the calls that still lack theirs.
        context.SessionIfAny?.TakesOneApproval = isWorkflow;
        context.SessionIfAny?.UnansweredCalls?.IncludesAnswered = isWorkflow;
        var result = await RunAsync(input, continues: false, cancellationToken);
        for (var round = 1; await ResponsesToAsync(result) is { Count: > 0 } responses; round++)
        {
            var continues = isWorkflow && WorkflowResumption.Prepare(session, context.SessionIfAny, round);
            result = await RunAsync([new(ChatRole.User, responses)], continues, cancellationToken);
        }

        SettledApprovals.Remove(agent, session);
        return result.Text;
    }

    private async Task<List<AIContent>> ResponsesToAsync(AgentRunOutput result)
    {
        List<AIContent> responses = [];
        foreach (var request in result.Requests)
        {
            responses.Add(request.CreateResponse(await IsApprovedAsync(request)));
        }

        foreach (var request in AsksForInput ? result.Inputs : [])
        {
            responses.Add(await request.AskAsync(context));
        }

        return responses;
    }

    private async Task<AgentRunOutput> RunAsync(ChatMessage[] messages, bool continues, CancellationToken cancellationToken)
    {
        SettledApprovals.Remove(agent, session);
        // Only a workflow's stream has its exceptions.
        if (publishAs is null && !isWorkflow)
        {
            return AgentRunOutput.Of(await agent.RunAsync(messages, session, cancellationToken: cancellationToken));
        }

        updates = continues ? updates : [];
        var earlier = updates.Count;
        await foreach (var update in agent.RunStreamingAsync(messages, session, cancellationToken: cancellationToken))
        {
            HasBegun = true;
            if (isWorkflow)
            {
                AgentRunOutput.ThrowIfFailure(update);
            }

            if (publishAs is not null)
            {
                context.Publish(update.Text, publishAs);
            }

            updates.Add(update);
        }

        return isWorkflow
            ? AgentRunOutput.OfWorkflow(
                updates,
                earlier,
                prefersOutputs: publishAs is null,
                isLegacy: context.SessionIfAny?.Policy.HasHistory is false
            )
            : AgentRunOutput.Of(updates.ToAgentResponse());
    }

#pragma warning disable MEAI001 // RequiresConfirmation is the only sign that a call merely shares its response with one that needs approval.
    private async Task<bool> IsApprovedAsync(ToolApprovalRequestContent request) =>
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
