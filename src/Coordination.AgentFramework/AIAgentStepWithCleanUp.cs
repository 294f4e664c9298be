using Coordination.Workers;

namespace Coordination.AgentFramework;

/// <summary>Hosts the agent of a factory that implements <see cref="ICleanUpAgent{TInput}"/>.</summary>
internal sealed class AIAgentStepWithCleanUp<TFactory>(TFactory factory)
    : IAgent<AIAgentRequest, AIAgentReply>,
        ICleanUpAgent<AIAgentRequest>
    where TFactory : class, IAIAgentFactory
{
    public Task<AIAgentReply> ExecuteAsync(AIAgentRequest input, AgentContext context, CancellationToken cancellationToken) =>
        new AIAgentStep<TFactory>(factory).ExecuteAsync(input, context, cancellationToken);

    public Task CleanUpAsync(AIAgentRequest input, PerformedEffects effects, AgentContext context, CancellationToken cancellationToken) =>
        ((ICleanUpAgent<AIAgentRequest>)factory).CleanUpAsync(input, effects, context, cancellationToken);
}
