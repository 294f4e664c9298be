using MassTransit.Transports;

namespace Coordination.Persistence;

/// <summary>
/// A committed message delivered to a local endpoint without the broker. Its outbox row remains until the receiver's commit deletes it. If the
/// process dies or the receiver cannot handle the message, the row becomes due and is delivered again.
/// </summary>
internal sealed class HandedOver(OutboxRow row, string endpoint, Action<HandedOver, HandOverEnd> ended) : Delivery(endpoint)
{
    private int over;

    public OutboxRow Row { get; } = row;

    public override bool IsCurrent => Volatile.Read(ref over) == 0;

    public override bool IsUrgent => Row.Message.Urgent;

    public override string? BatchContract => Row.Message.MessageType;

    /// <summary>The commit has deleted the row.</summary>
    public override void Settled() => End(HandOverEnd.Settled);

    public override Task Complete()
    {
        // The message ended without a unit of work that deleted its row, for example because the guard parked it.
        End(HandOverEnd.Done);
        return Task.CompletedTask;
    }

    public override Task Faulted(Exception exception)
    {
        End(HandOverEnd.Failed);
        return Task.CompletedTask;
    }

    public override BaseReceiveContext Receive(ReceiveEndpointContext endpoint) => new StoredContext(Row.Message, this, endpoint);

    private void End(HandOverEnd end)
    {
        if (Interlocked.Exchange(ref over, 1) == 0)
        {
            ended(this, end);
        }
    }
}

/// <summary>How a hand-over ended.</summary>
internal enum HandOverEnd
{
    /// <summary>The receiver's commit deleted the row.</summary>
    Settled,

    /// <summary>The message is finished or parked, and its row still has to be deleted.</summary>
    Done,

    /// <summary>Not handled; the row must be due again.</summary>
    Failed,
}
