using MassTransit.Transports;

namespace Coordination.Persistence;

/// <summary>
/// A message delivered to a local endpoint before its sender commits. If the handler fails or does not finish in time, it has no effect: the
/// message is stored and delivered again.
/// </summary>
internal sealed class EarlyDelivery(OutgoingMessage message, string endpoint, EarlyReservation reservation) : Delivery(endpoint)
{
    public override EarlyReservation Early => reservation;

    public override bool IsCurrent => reservation.IsOpen;

    public override bool IsUrgent => message.Urgent;

    public override Task Complete()
    {
        reservation.Leave();
        return Task.CompletedTask;
    }

    public override Task Faulted(Exception exception) => Complete();

    public override BaseReceiveContext Receive(ReceiveEndpointContext endpoint) => new StoredContext(message, this, endpoint);
}
