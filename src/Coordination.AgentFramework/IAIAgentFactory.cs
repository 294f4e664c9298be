using Coordination.Workers;
using Microsoft.Agents.AI;

namespace Coordination.AgentFramework;

/// <summary>Makes an <see cref="AIAgent"/> for one attempt of a step. For a clean-up, also implement <see cref="ICleanUpAgent{TInput}"/> of <see cref="AIAgentRequest"/>.</summary>
public interface IAIAgentFactory
{
    /// <summary>
    /// Build the agent on <see cref="AgentContext.Model"/> and <c>AgentContext.Tool</c>: then each of its turns and calls is kept, and an attempt after a crash goes on
    /// without asking a model or calling a tool a second time. Called anew for every attempt.
    /// </summary>
    AIAgent Create(AgentContext context);

    /// <summary>If set, the agent streams its answer and publishes the text under this name in the run's live feed.</summary>
    string? PublishAs => null;
}
