using System.Collections.Concurrent;
using MassTransit.Transports;
using Microsoft.Extensions.Logging;

namespace Coordination.Persistence;

/// <summary>
/// An endpoint of this process. It starts messages from the broker or from local senders in batches, up to its concurrency limit, and passes
/// them through MassTransit's receive pipe, which <see cref="EndpointPipeline"/> describes.
/// </summary>
internal sealed partial class LocalEndpoint
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(20);
    private readonly IUnitOfWorkFactory units;
    private readonly ReceiveEndpointContext context;
    private readonly IReceivePipeDispatcher pipe;
    private readonly ILogger logger;
    private readonly Lock gate = new();
    private readonly Queue<Delivery> waiting = new();
    private readonly Queue<Delivery> urgent = new();
    private readonly ConcurrentDictionary<BaseReceiveContext, byte> active = new();
    private readonly TimeProvider clock;
    private readonly Func<string, bool> beginsEarly;
    private readonly ITimer watch;
    private int started;
    private bool pumping;

    /// <summary>The generation of the current pump. A pump is replaced when a handler blocks its thread.</summary>
    private int pump;

    private long lastStart;
    private bool watching;

    public LocalEndpoint(
        string name,
        int concurrency,
        int prefetch,
        Func<string, bool> beginsEarly,
        ReceiveEndpointContext context,
        IUnitOfWorkFactory units,
        TimeProvider clock,
        ILogger<LocalEndpoint> logger
    )
    {
        Name = name;
        Concurrency = concurrency;
        Prefetch = Math.Max(prefetch, concurrency);
        this.beginsEarly = beginsEarly;
        this.context = context;
        this.units = units;
        this.clock = clock;
        this.logger = logger;
        watch = Detached.Invoke(() => clock.CreateTimer(_ => LookAfter(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
        pipe = context.CreateReceivePipeDispatcher();
    }

    public string Name { get; }

    /// <summary>Messages handled at the same time.</summary>
    public int Concurrency { get; }

    /// <summary>The maximum number of running or waiting messages from one source.</summary>
    public int Prefetch { get; }

    /// <summary>Whether it handles one message at a time, all from the broker, so that no message may overtake a requeued one.</summary>
    public bool KeepsOrder { get; init; }

    public ReceiveEndpointContext Context => context;

    /// <summary>Messages that wait for their turn.</summary>
    public int Waiting
    {
        get
        {
            lock (gate)
            {
                return waiting.Count + urgent.Count;
            }
        }
    }

    /// <summary>Messages being handled.</summary>
    public int Active => Volatile.Read(ref started);

    /// <summary>Checks whether the endpoint may handle this message before its sender commits, and has a free slot.</summary>
    public bool CanBeginWith(OutgoingMessage message) =>
        beginsEarly(message.MessageType) && Active + Waiting < Concurrency && !message.Destination.Contains('?', StringComparison.Ordinal);

    /// <summary>Takes a message; never blocks.</summary>
    public void Arrive(Delivery delivery)
    {
        lock (gate)
        {
            (delivery.IsUrgent ? urgent : waiting).Enqueue(delivery);
            if (pumping || started >= Concurrency)
            {
                return;
            }

            pumping = true;
            Volatile.Write(ref lastStart, clock.GetTimestamp());
        }

        // Use another thread, so that the caller can add more messages in the meantime.
        ThreadPool.UnsafeQueueUserWorkItem(endpoint => endpoint.Pump(), this, preferLocal: false);
    }

    /// <summary>Returns all waiting messages to their source, for example at shutdown.</summary>
    public void GiveBack()
    {
        List<Delivery> all;
        lock (gate)
        {
            all = [.. urgent, .. waiting];
            urgent.Clear();
            waiting.Clear();
            if (all.Count == 0)
            {
                return;
            }

            // Occupy a slot until they are returned, so that with a single slot no new message starts ahead of them.
            started++;
        }

        all.ForEach(delivery => _ = delivery.Faulted(new OperationCanceledException()));
        Ended();
    }

    /// <summary>Cancels the running handlers at shutdown.</summary>
    public void Cancel()
    {
        foreach (var receiving in active.Keys)
        {
            receiving.Cancel();
        }
    }

    private void Pump()
    {
        var mine = Volatile.Read(ref pump);
        while (Take(mine) is { Count: > 0 } taken)
        {
            units.Together(taken, Start);
        }
    }

    private void Start(Delivery delivery)
    {
        Volatile.Write(ref lastStart, clock.GetTimestamp());
        _ = HandleAsync(delivery);
    }

    /// <summary>Starts a new pump for the waiting messages if a handler is blocking the current pump's thread.</summary>
    private void LookAfter()
    {
        lock (gate)
        {
            if (!pumping)
            {
                watching = false;
                watch.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                return;
            }

            if (
                waiting.Count + urgent.Count == 0
                || started >= Concurrency
                || clock.GetElapsedTime(Volatile.Read(ref lastStart)) < Patience
            )
            {
                return;
            }

            pump++;
        }

        ThreadPool.UnsafeQueueUserWorkItem(endpoint => endpoint.Pump(), this, preferLocal: false);
    }

    private List<Delivery> Take(int mine)
    {
        lock (gate)
        {
            if (mine != pump)
            {
                return [];
            }

            var taken = new List<Delivery>(Math.Min(waiting.Count + urgent.Count, Concurrency));
            while (started < Concurrency && (urgent.TryDequeue(out var delivery) || waiting.TryDequeue(out delivery)))
            {
                started++;
                taken.Add(delivery);
            }

            pumping = taken.Count > 0;
            Volatile.Write(ref lastStart, clock.GetTimestamp());
            if (pumping && !watching)
            {
                watching = true;
                watch.Change(Patience, Patience);
            }

            return taken;
        }
    }

    private async Task HandleAsync(Delivery delivery)
    {
        BaseReceiveContext? receiving = null;
        try
        {
            if (delivery.IsCurrent)
            {
                receiving = delivery.Receive(context);
                active.TryAdd(receiving, 0);
                await pipe.Dispatch(receiving, delivery).ConfigureAwait(false);
            }
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The source must redeliver the message. The pipe has already notified it, unless dispatch never began.
            if (receiving is null)
            {
                await delivery.Faulted(error).ConfigureAwait(false);
            }

            LogReturned(Name, error.GetType().Name, error.Message);
            if (Concurrency == 1)
            {
                // A concurrency of one implies ordering, so return the waiting messages too, behind the failed one.
                GiveBack();
            }
        }
        finally
        {
            if (receiving is not null)
            {
                active.TryRemove(receiving, out _);
                receiving.Dispose();
            }

            Ended();
        }
    }

    private void Ended()
    {
        lock (gate)
        {
            started--;
            if (pumping || waiting.Count + urgent.Count == 0)
            {
                return;
            }

            pumping = true;
            Volatile.Write(ref lastStart, clock.GetTimestamp());
        }

        ThreadPool.UnsafeQueueUserWorkItem(endpoint => endpoint.Pump(), this, preferLocal: false);
    }

    [LoggerMessage(3201, LogLevel.Warning, "A message at {Endpoint} could not be handled and will be redelivered ({Error}: {Message})")]
    private partial void LogReturned(string endpoint, string error, string message);
}
