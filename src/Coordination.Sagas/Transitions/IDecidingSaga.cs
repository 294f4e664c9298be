using MassTransit;

namespace Coordination.Sagas.Transitions;

/// <summary>A saga whose rules decide the next status, and whose state machine makes the transition.</summary>
internal interface IDecidingSaga : SagaStateMachineInstance
{
    string Status { get; }

    /// <summary>What the rules decided about the current message; null if the driver did not ask them.</summary>
    StatusDecision? Decision { get; set; }
}

/// <param name="Status">The name of the next state, which may be the current one.</param>
/// <param name="IsRefusal">Whether the rules refused the message.</param>
internal sealed record StatusDecision(string Status, bool IsRefusal);
