using System.Collections.Concurrent;
using MassTransit;
using MassTransit.Transports;
using Microsoft.Extensions.Logging;

namespace Coordination.Persistence;

/// <summary>
/// An endpoint of this process. It starts messages from the broker or from local senders in batches, up to its concurrency limit, and passes
/// them to its <see cref="BatchLoop"/> or through MassTransit's receive pipe, which <see cref="EndpointPipeline"/> describes.
/// </summary>
internal sealed partial class LocalEndpoint
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20);

    private const int ConcurrentBatches = 4;
    private const int LargestBatch = 256;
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
    private readonly int concurrency;
    private readonly int prefetch;
    private readonly Gatherer<Delivery> batches;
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
        (this.concurrency, this.prefetch) = (concurrency, Math.Max(prefetch, concurrency));
        this.beginsEarly = beginsEarly;
        this.context = context;
        this.units = units;
        this.clock = clock;
        this.logger = logger;
        watch = Detached.Invoke(() => clock.CreateTimer(_ => CheckForStall(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
        pipe = context.CreateReceivePipeDispatcher();
        batches = new Gatherer<Delivery>(ConcurrentBatches, LargestBatch, clock, RunBatchAsync);
    }

    public string Name { get; }

    /// <summary>Messages handled at the same time.</summary>
    public int Concurrency => concurrency + Extra;

    /// <summary>The maximum number of running or waiting messages from one source.</summary>
    public int Prefetch => prefetch + Extra;

    /// <summary>Null if every message passes through the pipeline.</summary>
    public BatchLoop? Loop { get; init; }

    /// <inheritdoc cref="IEndpointContribution.ExtraMessages"/>
    public Func<int>? ExtraMessages { get; init; }

    private int Extra => Loop is null ? 0 : ExtraMessages?.Invoke() ?? 0;

    /// <summary>Whether it handles one message at a time, all from the broker, so that no message may overtake a requeued one.</summary>
    public bool KeepsOrder { get; init; }

    /// <summary>A disposed host starts no message. Each would fail and be redelivered, until it counted as a poison message.</summary>
    public Func<bool> IsHostDisposed { get; init; } = static () => false;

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
            if (Loop is { IsOn: true } loop)
            {
                var together = taken.FindAll(loop.Takes);
                // The others start first, so that a result does not overtake a progress report of its step.
                units.Together(together.Count == taken.Count ? [] : taken.FindAll(delivery => !loop.Takes(delivery)), Start);
                batches.Hold();
                together.ForEach(batches.Add);
                batches.Release();
            }
            else
            {
                units.Together(taken, Start);
            }
        }
    }

    private void Start(Delivery delivery)
    {
        Volatile.Write(ref lastStart, clock.GetTimestamp());
        if (Receive(delivery) is { } receiving)
        {
            _ = DispatchAsync(receiving);
        }
    }

    /// <summary>Starts a new pump for the waiting messages if a handler is blocking the current pump's thread.</summary>
    private void CheckForStall()
    {
        lock (gate)
        {
            if (!pumping)
            {
                watching = false;
                watch.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                return;
            }

            if (waiting.Count + urgent.Count == 0 || started >= Concurrency || clock.GetElapsedTime(Volatile.Read(ref lastStart)) < MaxWait)
            {
                return;
            }

            pump++;
        }

        ThreadPool.UnsafeQueueUserWorkItem(endpoint => endpoint.Pump(), this, preferLocal: false);
    }

    private List<Delivery> Take(int mine)
    {
        var isOpen = !IsHostDisposed();
        lock (gate)
        {
            if (mine != pump)
            {
                return [];
            }

            var taken = new List<Delivery>(Math.Min(waiting.Count + urgent.Count, Concurrency));
            while (isOpen && started < Concurrency && (urgent.TryDequeue(out var delivery) || waiting.TryDequeue(out delivery)))
            {
                started++;
                taken.Add(delivery);
            }

            pumping = taken.Count > 0;
            Volatile.Write(ref lastStart, clock.GetTimestamp());
            if (pumping && !watching)
            {
                watching = true;
                watch.Change(MaxWait, MaxWait);
            }

            return taken;
        }
    }

    /// <summary>Returns null, and ends the delivery, if it is obsolete or cannot be read.</summary>
    private BaseReceiveContext? Receive(Delivery delivery)
    {
        try
        {
            if (delivery.IsCurrent)
            {
                var receiving = delivery.Receive(context);
                active.TryAdd(receiving, 0);
                return receiving;
            }
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            _ = delivery.Faulted(error);
            Returned(error);
        }

        Ended();
        return null;
    }

    private Task RunBatchAsync(IReadOnlyList<Delivery> deliveries) =>
        Loop!.RunAsync(
            [.. deliveries.Select(Receive).OfType<ReceiveContext>()],
            others => units.Together(others, receiving => _ = DispatchAsync(receiving)),
            (receiving, error) =>
            {
                var delivery = (Delivery)Arrival.Of(receiving);
                _ = error is null ? delivery.Complete() : delivery.Faulted(error);
                End(receiving, error);
            }
        );

    private async Task DispatchAsync(ReceiveContext receiving)
    {
        Exception? failure = null;
        try
        {
            await pipe.Dispatch(receiving, (Delivery)Arrival.Of(receiving)).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The pipe has already told the source to deliver the message again.
            failure = error;
        }
        finally
        {
            End(receiving, failure);
        }
    }

    private void End(ReceiveContext receiving, Exception? error)
    {
        if (error is not null)
        {
            Returned(error);
        }

        active.TryRemove((BaseReceiveContext)receiving, out _);
        ((BaseReceiveContext)receiving).Dispose();
        Ended();
    }

    private void Returned(Exception error)
    {
        LogReturned(Name, error.GetType().Name, error.Message);
        if (Concurrency == 1)
        {
            // A concurrency of one implies ordering, so return the waiting messages too, behind the failed one.
            GiveBack();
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
