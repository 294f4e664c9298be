using System.ComponentModel;

namespace Coordination.Persistence;

/// <summary>Hands one stored message to the transport and returns when the broker has confirmed it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IOutboxSender
{
    /// <summary>False while the transport is not connected. No send is attempted then.</summary>
    bool IsReady { get; }

    /// <summary>Sends a message. Throws <see cref="UndeliverableException"/> if the broker rejects it; any other exception means it is unreachable.</summary>
    Task SendAsync(OutgoingMessage message, CancellationToken cancellationToken);
}

/// <summary>The broker rejected the message, because it cannot be routed or the queue is full.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class UndeliverableException(string reason, Exception? inner = null) : Exception(reason, inner);
