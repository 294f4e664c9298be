namespace Coordination.Workers;

/// <summary>Ends an offline replay in which the agent's SDK has refused a call outside the context. What the agent does next says nothing about the step.</summary>
internal sealed class OutsideCallException(string message) : Exception(message);
