using System.ComponentModel;

namespace Coordination.Contracts;

/// <summary>A message that belongs to one run.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRunMessage
{
    /// <summary>The run's id. The client chooses it, and it serves as the idempotency key.</summary>
    Guid RunId { get; }
}

/// <summary>A message that belongs to one attempt of a step.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IStepMessage : IRunMessage
{
    /// <summary>The step's id in the plan.</summary>
    string StepId { get; }

    /// <summary>The attempt number of the step, from 1.</summary>
    int Attempt { get; }
}
