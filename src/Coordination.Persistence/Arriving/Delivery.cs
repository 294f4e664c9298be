using MassTransit.Transports;

namespace Coordination.Persistence;

/// <summary>A message that a local endpoint holds until it reports the outcome to the message's source.</summary>
internal abstract class Delivery(string endpoint) : Arrival(endpoint), ReceiveLockContext
{
    /// <summary>Reports that the message was handled or parked, and must not be redelivered.</summary>
    public abstract Task Complete();

    /// <summary>Reports that the message could be neither handled nor parked, and must be redelivered. Never throws.</summary>
    public abstract Task Faulted(Exception exception);

    public Task ValidateLockStatus() => Task.CompletedTask;

    /// <summary>Creates the context for MassTransit's receive pipe.</summary>
    public abstract BaseReceiveContext Receive(ReceiveEndpointContext endpoint);

    /// <summary>False if this delivery is obsolete, because the message will be delivered another way.</summary>
    public virtual bool IsCurrent => true;

    /// <summary>The contract that the message claims to have, if it may join a batch.</summary>
    public virtual string? BatchContract => null;

    /// <summary>Whether the message overtakes waiting ones.</summary>
    public virtual bool IsUrgent => false;
}
