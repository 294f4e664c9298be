using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>Marks a model's function as a part of the agent's own code, which every replay runs again.</summary>
internal sealed class UnrecordedFunction(AIFunction inner) : DelegatingAIFunction(inner);
