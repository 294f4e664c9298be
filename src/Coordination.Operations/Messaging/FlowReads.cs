using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>How messages move, from the outbox, the broker and this process.</summary>
internal sealed class FlowReads(OutboxReads outbox, BrokerQueues broker, HostReads hosts, IServiceProvider services, TimeProvider time)
{
    public async Task<FlowView> GetAsync(CancellationToken cancellationToken)
    {
        var asking = broker.PollAsync(cancellationToken);
        var reading = await outbox.GetAsync(cancellationToken);
        var (queues, note) = await asking;
        var presence = await hosts.GetAsync(cancellationToken);
        var now = time.GetUtcNow();
        return new FlowView(
            now,
            reading.Outbox,
            reading.Endpoints,
            queues,
            note,
            [Sweep(reading.Outbox, now), .. Here(), .. presence.Rows()]
        );
    }

    /// <summary>Whether messages leave on time, whichever process sends them.</summary>
    internal static HostFlow Sweep(OutboxFlow outbox, DateTimeOffset now) =>
        outbox.OldestDueAt is { } due && now - due > OutboxReads.LateAfter
            ? new HostFlow(
                "outbox",
                "late",
                $"The oldest due message has waited for {(now - due).TotalSeconds:F0} s. Check that the broker and a host are running."
            )
            : new HostFlow("outbox", "ok", null);

    /// <summary>What this process receives and sends, where it does.</summary>
    private IEnumerable<HostFlow> Here()
    {
        if (services.GetService<RabbitReceiving>()?.Deaf is { Count: > 0 } deaf)
            yield return new HostFlow(
                "receiving here",
                "late",
                string.Join(' ', deaf.Select(pair => $"Endpoint {pair.Key} is not receiving: {pair.Value}"))
            );
        if (services.GetService<OutboxDelivery>()?.Refusing is { Count: > 0 } refusing)
            yield return new HostFlow(
                "sending here",
                "late",
                $"Messages are waiting for destinations that reject them: {string.Join(", ", refusing)}."
            );
    }
}
