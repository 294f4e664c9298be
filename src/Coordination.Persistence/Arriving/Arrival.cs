using MassTransit;

namespace Coordination.Persistence;

/// <summary>How a message came to an endpoint of this process.</summary>
internal class Arrival(string endpoint)
{
    /// <summary>The endpoint, for example <c>agent-refund</c>.</summary>
    public string Endpoint { get; } = endpoint;

    /// <summary>Whether the message may already have been handled, because the broker redelivered it or the outbox resent it.</summary>
    public bool CameBefore { get; init; }

    /// <summary>The id of the outbox row, if the message was delivered in process.</summary>
    public long? HandedOver { get; init; }

    /// <summary>Whether a unit of work of this process sent it. Except in embedded mode, any database user may have written a row that the sweep finds.</summary>
    public bool IsOwn { get; init; }

    /// <summary>The message's body, if it is at hand. MassTransit would copy it.</summary>
    public virtual byte[]? Bytes => null;

    /// <summary>The reservation in the sender's pending commit. The handler's writes either join that commit or are discarded.</summary>
    public virtual EarlyReservation? Early => null;

    /// <summary>Called when the handler's unit of work has committed, which also deleted any outbox row of the message.</summary>
    public virtual void Settled() { }

    /// <summary>Returns the arrival that our receive loop recorded, or derives one from the transport's information.</summary>
    public static Arrival Of(ReceiveContext context) =>
        context.TryGetPayload<Arrival>(out var arrival)
            ? arrival
            : new Arrival(Wire.EndpointOf(context.InputAddress.ToString()))
            {
                CameBefore = context.Redelivered || context.TransportHeaders.TryGetHeader(Wire.SentAgainHeader, out _),
            };
}
