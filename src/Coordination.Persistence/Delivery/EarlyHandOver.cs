using Microsoft.Extensions.Options;

namespace Coordination.Persistence;

/// <summary>Starts local handlers before the sender's commit, if they touch only the database and their endpoint has a free slot.</summary>
internal sealed class EarlyHandOver(LocalEndpoints endpoints, IOptions<OutboxOptions> options) : IEarlyHandOver
{
    public void Begin(IReadOnlyList<OutgoingMessage> messages, Func<Guid, EarlyReservation?> keep)
    {
        if (!options.Value.HandOver)
        {
            return;
        }

        List<(LocalEndpoint Endpoint, OutgoingMessage Message)>? found = null;
        foreach (var message in messages)
        {
            if (message.Mandatory && endpoints.Find(Wire.EndpointOf(message.Destination)) is { } endpoint && endpoint.CanBeginWith(message))
            {
                (found ??= []).Add((endpoint, message));
            }
        }

        // Start them only after the loop above, because a handler that joins the commit removes its message from the list.
        foreach (var (endpoint, message) in found ?? [])
        {
            if (keep(message.MessageId) is not { } reservation)
            {
                return;
            }

            using var span = DeliverySpan.Start(message);
            endpoint.Arrive(new EarlyDelivery(span.Carry(message), endpoint.Name, reservation) { IsOwn = true });
        }
    }
}
