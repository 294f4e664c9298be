namespace Coordination.Workers;

/// <summary>The step was begun by a definition of the agent that this worker cannot go on from.</summary>
internal sealed class OtherDefinitionException(string definition) : Exception($"The step was started by definition '{definition}'.")
{
    public string Definition { get; } = definition;
}
