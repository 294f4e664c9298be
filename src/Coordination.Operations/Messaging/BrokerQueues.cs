using Coordination.Persistence;
using MassTransit;
using MassTransit.RabbitMqTransport;
using MassTransit.RabbitMqTransport.Configuration;
using MassTransit.Transports;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Coordination.Monitor;

/// <summary>
/// Polls the depth of the broker's queues while the monitor has viewers: a passive declaration of each queue every five seconds. The one loop of the process has
/// its own connection, so that its errors cannot affect message delivery. Callers get the last result, or a note that the broker does not respond.
/// </summary>
internal sealed partial class BrokerQueues(Reads reads, IServiceProvider services, TimeProvider time, ILogger<BrokerQueues> log)
    : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Unwatched = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan FirstPollWait = TimeSpan.FromMilliseconds(600);
    private static readonly TimeSpan LongestForMissing = TimeSpan.FromMinutes(5);
    private static readonly Sql MaxQueues = $"200";
    private static readonly State Unasked = new(null, "The broker has not answered yet.");

    private readonly Lock gate = new();
    private readonly CancellationTokenSource stopping = new();
    private readonly MissingNames missing = new(time);
    private Task loop = Task.CompletedTask;
    private TaskCompletionSource asked = New();
    private long viewedAt;
    private volatile State state = Unasked;

    /// <summary>The last result; empty if there is none, or polling has stopped.</summary>
    public IReadOnlyList<QueueFlow> Known => state.Queues ?? [];

    /// <summary>Returns the queues, or why there are none. Only the first call waits, briefly.</summary>
    public async Task<(IReadOnlyList<QueueFlow>? Queues, string? Note)> PollAsync(CancellationToken cancellationToken)
    {
        if (Settings() is not { } settings)
            return (null, "No broker is configured in this process, so there are no queue statistics.");
        await Task.WhenAny(Watched(settings), Task.Delay(FirstPollWait, time, cancellationToken));
        cancellationToken.ThrowIfCancellationRequested();
        return (state.Queues, state.Note);
    }

    /// <summary>Keeps the polling active, without waiting for a result.</summary>
    public void Watch()
    {
        if (Settings() is { } settings)
            _ = Watched(settings);
    }

    private Task Watched(RabbitMqHostSettings settings)
    {
        lock (gate)
        {
            viewedAt = time.GetTimestamp();
            if (loop.IsCompleted && !stopping.IsCancellationRequested)
            {
                asked = New();
                loop = Detached.Run(() => WatchAsync(settings, stopping.Token));
            }
            return asked.Task;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopping.Dispose();
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private RabbitMqHostSettings? Settings() =>
        reads.Dialect.IsEmbedded ? null : (Bus?.HostConfiguration as IRabbitMqHostConfiguration)?.Settings;

    private async Task WatchAsync(RabbitMqHostSettings settings, CancellationToken stop)
    {
        IConnection? connection = null;
        try
        {
            while (!stop.IsCancellationRequested && time.GetElapsedTime(Volatile.Read(ref viewedAt)) < Unwatched)
            {
                try
                {
                    using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
                    timeout.CancelAfter(RequestTimeout);
                    if (connection is not { IsOpen: true })
                    {
                        await CloseAsync(connection);
                        connection = await ConnectAsync(settings, timeout.Token);
                    }
                    state = new(await AskAsync(connection, await NamesAsync(timeout.Token), timeout.Token), null);
                }
                catch (Exception error) when (error is not OutOfMemoryException)
                {
                    await CloseAsync(connection);
                    connection = null;
                    if (state.Queues is not null || !asked.Task.IsCompleted)
                        Unanswered(log, error);
                    state = new(null, "The broker does not respond. The other data is current.");
                }
                asked.TrySetResult();
                await Task.Delay(Pause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        finally
        {
            await CloseAsync(connection);
            state = Unasked;
            asked.TrySetResult();
        }
    }

    private static async Task<IConnection> ConnectAsync(RabbitMqHostSettings settings, CancellationToken cancellationToken)
    {
        var factory = settings.GetConnectionFactory();
        factory.ClientProperties[RabbitLink.Purpose] = "queues";
        await settings.Refresh(factory);
        // Automatic recovery would block this process while the broker is unavailable.
        factory.AutomaticRecoveryEnabled = false;
        factory.RequestedConnectionTimeout = RequestTimeout;
        factory.ContinuationTimeout = RequestTimeout;
        const string Name = "coordination-monitor (queues)";
        return settings.EndpointResolver is { } nodes
            ? await factory.CreateConnectionAsync(nodes, Name, cancellationToken)
            : await factory.CreateConnectionAsync([settings.Host], Name, cancellationToken);
    }

    private async Task<IReadOnlyList<QueueFlow>> AskAsync(
        IConnection connection,
        IReadOnlyList<string> names,
        CancellationToken cancellationToken
    )
    {
        var queues = new List<QueueFlow>();
        IChannel? channel = null;
        try
        {
            foreach (var name in names.Where(name => !missing.IsRecent(name, LongestForMissing)))
            {
                channel = channel is { IsOpen: true } ? channel : await connection.CreateChannelAsync(cancellationToken: cancellationToken);
                try
                {
                    var answer = await channel.QueueDeclarePassiveAsync(name, cancellationToken);
                    queues.Add(new QueueFlow(name, (int)Math.Min(answer.MessageCount, int.MaxValue), (int)answer.ConsumerCount));
                    missing.Found(name);
                }
                catch (OperationInterruptedException)
                {
                    // There is no such queue, or this user may not see it: the broker closes the channel for it.
                    missing.Missed(name);
                    await channel.DisposeAsync();
                    channel = null;
                }
            }
        }
        finally
        {
            if (channel is not null)
                await channel.DisposeAsync();
        }
        return queues;
    }

    /// <summary>Lists the host's queues, and those of all announced agent types.</summary>
    private async Task<IReadOnlyList<string>> NamesAsync(CancellationToken cancellationToken)
    {
        var agents = await reads.QueryAsync(
            $"SELECT DISTINCT agent_type FROM coordination.coord_v1_agents ORDER BY agent_type LIMIT {MaxQueues}",
            row => Wire.AgentEndpoint(row.Text("agent_type")),
            cancellationToken
        );
        return [Wire.RunsEndpoint, Wire.BallotsEndpoint, Wire.RegistryEndpoint, .. agents];
    }

    private static async Task CloseAsync(IConnection? connection)
    {
        if (connection is null)
            return;
        try
        {
            await connection.AbortAsync();
            await connection.DisposeAsync();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // It was lost; there is nothing left to close.
        }
    }

    [LoggerMessage(7110, LogLevel.Warning, "Reading queue statistics from the broker failed; the monitor omits them")]
    private static partial void Unanswered(ILogger logger, Exception exception);

    private sealed record State(IReadOnlyList<QueueFlow>? Queues, string? Note);

    private IBusInstance? Bus =>
        services.GetService<OwnBus>()?.Instance ?? (Isolation.IsIn(services) ? null : services.GetService<IBusInstance>());
}
