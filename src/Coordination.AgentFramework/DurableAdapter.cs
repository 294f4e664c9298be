using Coordination.Workers;

namespace Coordination.AgentFramework;

/// <summary>Executes the steps of one durable agent. All of them have the class <see cref="DurableStep"/>, so the container cannot tell them apart.</summary>
internal sealed class DurableAdapter(DurableDefinition definition) : AgentAdapter<DurableStep, DurableAgentInput, DurableAgentOutput>
{
    protected override DurableStep Resolve(IServiceProvider services) => new(services) { Definition = definition };
}
