using System.Threading.Channels;
using RabbitMQ.Client;

namespace Coordination.Persistence;

/// <summary>
/// Consumes one endpoint's queue on one channel, passes deliveries to the endpoint and acknowledges them in batches. It has the lifetime of its
/// channel, so an acknowledgement never reaches a later channel, where its tag would mean another message.
/// </summary>
internal sealed class RabbitIntake : AsyncDefaultBasicConsumer
{
    private readonly LocalEndpoint endpoint;
    private readonly Lock gate = new();
    private readonly AckWindow window;
    private readonly Channel<ulong?> signals = System.Threading.Channels.Channel.CreateUnbounded<ulong?>(
        new UnboundedChannelOptions { SingleReader = true }
    );
    private string consumer = "";
    private int prefetch;
    private volatile bool open = true;
    private volatile bool cancelled;
    private volatile bool returnsAll;

    /// <summary>The deliveries to requeue by closing the channel, or null if each is requeued individually.</summary>
    private List<ulong>? keptBack;

    private RabbitIntake(IChannel channel, LocalEndpoint endpoint)
        : base(channel)
    {
        this.endpoint = endpoint;
        keptBack = endpoint.KeepsOrder ? [] : null;
        window = new AckWindow(Math.Max(1, endpoint.Prefetch / 2));
    }

    /// <summary>The channel is open: what it delivered can be acknowledged.</summary>
    public bool IsOpen => open && Channel.IsOpen;

    /// <summary>The broker ended the subscription, for example because the queue was deleted.</summary>
    public bool IsCancelled => cancelled;

    /// <summary>
    /// Whether an ordered endpoint has returned a message. No later message of this channel starts, and closing the channel requeues all of them
    /// in order. With individual nacks, the broker would queue each behind earlier returns and deliver newer messages in the meantime.
    /// </summary>
    public bool ReturnsAll => returnsAll;

    /// <summary>Deliveries not settled with the broker.</summary>
    public int Unsettled
    {
        get
        {
            lock (gate)
            {
                return window.Count;
            }
        }
    }

    /// <summary>Begins to consume.</summary>
    public static async Task<RabbitIntake> StartAsync(IChannel channel, LocalEndpoint endpoint, CancellationToken cancellationToken)
    {
        var intake = new RabbitIntake(channel, endpoint);
        await intake.SubscribeAsync(endpoint.Prefetch, cancellationToken);
        return intake;
    }

    /// <summary>
    /// Follows the endpoint's prefetch count once that has doubled or halved. A consumer's count is fixed, so a new consumer replaces it. The
    /// deliveries of the old one stay on the channel.
    /// </summary>
    public async Task ResizeAsync(CancellationToken cancellationToken)
    {
        if (endpoint.Prefetch is var wanted && (wanted >= 2 * prefetch || wanted <= prefetch / 2))
        {
            var replaced = consumer;
            await SubscribeAsync(wanted, cancellationToken);
            await Channel.BasicCancelAsync(replaced, cancellationToken: cancellationToken);
        }
    }

    private async Task SubscribeAsync(int count, CancellationToken cancellationToken)
    {
        await Channel.BasicQosAsync(0, (ushort)Math.Min(count, ushort.MaxValue), global: false, cancellationToken);
        (consumer, prefetch) = (await Channel.BasicConsumeAsync(endpoint.Name, autoAck: false, this, cancellationToken), count);
    }

    /// <summary>Prevents further messages of this channel from starting. See <see cref="ReturnsAll"/>.</summary>
    public void BeginNoMore() => returnsAll = true;

    /// <summary>Cancels the subscription and requeues the held deliveries in order. Running handlers continue.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (IsOpen && !cancelled)
        {
            await Channel.BasicCancelAsync(consumer, cancellationToken: cancellationToken);
        }

        lock (gate)
        {
            foreach (var tag in (keptBack ?? []).Order())
            {
                signals.Writer.TryWrite(tag);
            }

            keptBack = null;
        }
    }

    public void Done(ulong tag)
    {
        lock (gate)
        {
            window.Done(tag);
        }

        signals.Writer.TryWrite(null);
    }

    public void Return(ulong tag)
    {
        lock (gate)
        {
            if (keptBack is null)
            {
                signals.Writer.TryWrite(tag);
                return;
            }

            keptBack.Add(tag);
            returnsAll = true;
        }
    }

    /// <summary>Sends acknowledgements until the channel ends.</summary>
    public async Task AcknowledgeAsync(CancellationToken cancellationToken)
    {
        var returned = new List<ulong>();
        while (await signals.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
        {
            while (signals.Reader.TryRead(out var signal))
            {
                if (signal is { } tag)
                {
                    returned.Add(tag);
                }
            }

            foreach (var tag in returned)
            {
                await Channel.BasicNackAsync(tag, multiple: false, requeue: true, cancellationToken).ConfigureAwait(false);
                lock (gate)
                {
                    window.Returned(tag);
                }
            }

            returned.Clear();
            IReadOnlyList<Ack> acks;
            lock (gate)
            {
                acks = window.Take();
            }

            foreach (var ack in acks)
            {
                await Channel.BasicAckAsync(ack.Tag, ack.AndAllBefore, cancellationToken).ConfigureAwait(false);
            }

            if (acks.Count > 0)
            {
                Failpoint.Hit(Failpoints.Acknowledged);
            }
        }
    }

    /// <summary>The channel is gone; the broker delivers again what was not acknowledged.</summary>
    public void Close()
    {
        open = false;
        signals.Writer.TryComplete();
    }

    public override Task HandleBasicDeliverAsync(
        string consumerTag,
        ulong deliveryTag,
        bool redelivered,
        string exchange,
        string routingKey,
        IReadOnlyBasicProperties properties,
        ReadOnlyMemory<byte> body,
        CancellationToken cancellationToken = default
    )
    {
        lock (gate)
        {
            window.Arrived(deliveryTag);
        }

        endpoint.Arrive(
            new BrokerDelivery(this, endpoint.Name, deliveryTag, redelivered)
            {
                ConsumerTag = consumerTag,
                Exchange = exchange,
                RoutingKey = routingKey,
                Properties = properties,
                Body = body.ToArray(),
                CameBefore = redelivered || properties.Headers?.ContainsKey(Wire.SentAgainHeader) == true,
            }
        );
        return Task.CompletedTask;
    }

    public override Task HandleBasicCancelAsync(string consumerTag, CancellationToken cancellationToken = default)
    {
        cancelled = true;
        return base.HandleBasicCancelAsync(consumerTag, cancellationToken);
    }
}
