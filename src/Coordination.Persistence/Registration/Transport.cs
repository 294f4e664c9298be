namespace Coordination.Persistence;

/// <summary>How messages travel.</summary>
internal abstract record Transport
{
    /// <summary>In-process delivery. After a crash, unhandled messages are resent from the outbox.</summary>
    internal sealed record InMemory : Transport;

    /// <summary>A RabbitMQ broker or cluster.</summary>
    internal sealed record RabbitMq(RabbitMqOptions Options) : Transport;
}
