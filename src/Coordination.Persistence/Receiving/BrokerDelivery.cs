using System.Text;
using MassTransit.RabbitMqTransport;
using MassTransit.Transports;
using RabbitMQ.Client;

namespace Coordination.Persistence;

/// <summary>A message that the broker delivered on a channel. The channel's intake acknowledges or requeues it.</summary>
internal sealed class BrokerDelivery(RabbitIntake intake, string endpoint, ulong tag, bool redelivered) : Delivery(endpoint)
{
    private int over;

    public required string ConsumerTag { get; init; }

    public required string Exchange { get; init; }

    public required string RoutingKey { get; init; }

    public required IReadOnlyBasicProperties Properties { get; init; }

    /// <summary>A copy: the client's buffer is valid during its callback only.</summary>
    public required byte[] Body { get; init; }

    public override byte[] Bytes => Body;

    public ulong Tag { get; } = tag;

    public override bool IsCurrent => intake is { IsOpen: true, ReturnsAll: false };

    public override bool IsUrgent => Properties.Priority >= RabbitPublisher.Urgent;

    /// <summary>A message that the broker redelivers may have crashed a process, so it is handled separately.</summary>
    public override string? BatchContract =>
        !redelivered
        && Properties.Headers is { } headers
        && headers.TryGetValue(Wire.ContractHeader, out var value)
        && value is byte[] bytes
            ? Encoding.UTF8.GetString(bytes)
            : null;

    public override Task Complete()
    {
        if (IsFirst())
        {
            intake.Done(Tag);
        }

        return Task.CompletedTask;
    }

    public override Task Faulted(Exception exception)
    {
        if (IsFirst())
        {
            intake.Return(Tag);
        }

        return Task.CompletedTask;
    }

    /// <summary>Allows one outcome only: an observer may fail after completion, and settling a tag twice closes the channel.</summary>
    private bool IsFirst() => Interlocked.Exchange(ref over, 1) == 0;

    public override BaseReceiveContext Receive(ReceiveEndpointContext endpoint) =>
        new RabbitMqReceiveContext(
            Exchange,
            RoutingKey,
            ConsumerTag,
            Tag,
            Body,
            redelivered,
            Properties,
            (RabbitMqReceiveEndpointContext)endpoint,
            this
        );
}
