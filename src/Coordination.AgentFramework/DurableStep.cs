using System.Text;
using System.Text.Json;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;

namespace Coordination.AgentFramework;

/// <summary>One attempt of a durable agent: it builds the application's agent, gives it what earlier turns have left, and runs it.</summary>
internal sealed class DurableStep(IServiceProvider services) : IAgent<DurableAgentInput, DurableAgentOutput>
{
    private static readonly AsyncLocal<bool> Running = new();

    public static bool IsRunning => Running.Value;

    public required DurableDefinition Definition { get; init; }

    public async Task<DurableAgentOutput> ExecuteAsync(DurableAgentInput input, AgentContext context, CancellationToken cancellationToken)
    {
        if (await Definition.ProblemAsync(services, context.DefaultsOfStep) is { } problem)
        {
            throw new PermanentFailure(problem);
        }

        Running.Value = true;
        AgentRun.EndAtFailures(context);
        var scope = new DurableAgentScope(Definition, services, context);
        var agent = Definition.Build(scope);
        scope.Objects.RestoreLastTurn();
        var parts = new AgentParts(agent, scope.Objects.Values, Definition.Walk, Definition.Shared);
        scope.Tools.Begin(parts.Objects);
        var (prompt, session) = (new ChatMessage(ChatRole.User, input.Prompt), await agent.CreateSessionAsync(cancellationToken));
        AgentRun? run = null;
        var text = context.IsInConversation ? await TakeTurnAsync() : await RunOf(session).AnswerAsync([prompt], cancellationToken);
        scope.Tools.End();
        scope.Objects.Save();
        text = BadCharacters.Replace(text);
        var isJson = agent.GetService<ChatOptions>()?.ResponseFormat is ChatResponseFormatJson;
        return new(text) { Output = isJson ? UntrustedJson.Parse(Encoding.UTF8.GetBytes(text)) : null };

        AgentRun RunOf(AgentSession current) =>
            run = new(agent, current, context, Definition.Streams ? "text" : null) { AsksForInput = true };

        async Task<string> TakeTurnAsync()
        {
            var conversation = new ConversationSession(agent, context.Conversation, context.Session.Conversations.Stored);
            var isWorkflow = AgentRunOutput.IsWorkflow(session);
            if (!isWorkflow && conversation.Stored is { ValueKind: JsonValueKind.Object } stored && stored.GetPropertyCount() > 0)
            {
                session = await agent.DeserializeSessionAsync(stored, cancellationToken: cancellationToken);
            }

            scope.Tools.BeginTurn(session);
            var messages = conversation.Begin(session, prompt);
            var answer = isWorkflow
                ? await new WorkflowTurn(agent, parts.Agents, context).AnswerAsync(session, messages, RunOf, cancellationToken)
                : await RunOf(session).AnswerAsync(messages, cancellationToken);
            conversation.Author = run!.Author;
            await conversation.EndAsync(session, prompt, answer, cancellationToken);
            return answer;
        }
    }
}
