using MassTransit.RabbitMqTransport;
using Microsoft.Extensions.Logging;
using RabbitMQ.Client;

namespace Coordination.Persistence;

/// <summary>
/// Receives for one endpoint on one connection: it declares the queue, consumes, and restarts if the channel or queue is lost. An endpoint whose
/// queue cannot be declared or was deleted keeps retrying without affecting the other endpoints.
/// </summary>
/// <param name="endpoint">Handles the incoming messages.</param>
/// <param name="declares">Declare the queue first.</param>
/// <param name="tried">Called after each attempt to declare the queue, whether or not it succeeded.</param>
/// <param name="clock">Measures the pauses.</param>
/// <param name="logger">Logs receive failures.</param>
internal sealed partial class EndpointReceiving(LocalEndpoint endpoint, bool declares, Action tried, TimeProvider clock, ILogger logger)
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LongestKeptBack = TimeSpan.FromSeconds(2);
    private volatile RabbitIntake? intake;
    private volatile bool wasTried;

    public string Name => endpoint.Name;

    /// <summary>Whether declaring was attempted on any connection, so that the queue exists or the log has the reason.</summary>
    public bool WasTried => wasTried;

    /// <summary>Why nothing is received; null when nothing is known to be wrong.</summary>
    public string? Failure { get; private set; }

    /// <summary>Messages are being taken from the queue.</summary>
    public bool IsConsuming => intake is { IsOpen: true, IsCancelled: false };

    /// <summary>Deliveries that still have to be settled with the broker.</summary>
    public bool IsUnsettled => intake is { IsOpen: true, ReturnsAll: false, Unsettled: > 0 };

    /// <summary>Consumes until it is stopped or the connection is lost.</summary>
    /// <param name="connection">An open connection.</param>
    /// <param name="drained">Completes when all local handlers have ended. Finished deliveries are then acknowledged and the channel is closed.</param>
    /// <param name="stopping">Stops taking new messages, while running handlers continue.</param>
    /// <param name="lost">The connection is lost.</param>
    public async Task RunAsync(IConnection connection, Task drained, CancellationToken stopping, CancellationToken lost)
    {
        var pause = TimeSpan.Zero;
        while (!stopping.IsCancellationRequested)
        {
            var since = clock.GetTimestamp();
            try
            {
                await ConsumeAsync(connection, drained, stopping, lost).ConfigureAwait(false);
                continue;
            }
            catch (Exception error) when (error is not OutOfMemoryException && connection.IsOpen && !lost.IsCancellationRequested)
            {
                if (clock.GetElapsedTime(since) > LongestPause)
                {
                    pause = TimeSpan.Zero;
                }

                if (!string.Equals(error.Message, Failure, StringComparison.Ordinal))
                {
                    LogLost(endpoint.Name, error.Message);
                }

                Failure = error.Message;
                Tried();
            }

            using var either = CancellationTokenSource.CreateLinkedTokenSource(lost, stopping);
            await Task.Delay(pause * (0.5 + Random.Shared.NextDouble()), clock, either.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lost.ThrowIfCancellationRequested();
            pause = Backoff.Next(pause, TimeSpan.FromMilliseconds(100), LongestPause);
        }
    }

    /// <summary>Consumes on one channel until stopped, or until the channel must requeue its deliveries.</summary>
    private async Task ConsumeAsync(IConnection connection, Task drained, CancellationToken stopping, CancellationToken lost)
    {
        if (declares)
        {
            await QueueDeclaration.DeclareAsync(connection, (RabbitMqReceiveEndpointContext)endpoint.Context, lost).ConfigureAwait(false);
        }

        Tried();
        await using var channel = await connection.CreateChannelAsync(cancellationToken: lost).ConfigureAwait(false);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(lost);
        var taking = await RabbitIntake.StartAsync(channel, endpoint, lost).ConfigureAwait(false);
        try
        {
            intake = taking;
            Failure = null;
            var acknowledging = taking.AcknowledgeAsync(over.Token);
            if (!await WatchAsync(taking, acknowledging, stopping, lost).ConfigureAwait(false))
            {
                throw new InvalidOperationException("The queue or its channel is gone.");
            }

            if (
                stopping.IsCancellationRequested
                && !(endpoint.KeepsOrder && await EndsInOrderAsync(taking, drained, lost).ConfigureAwait(false))
            )
            {
                await taking.StopAsync(lost).ConfigureAwait(false);
                await drained.WaitAsync(lost).ConfigureAwait(false);
            }

            // Flush the remaining acknowledgements before the channel closes.
            taking.Close();
            await acknowledging.WaitAsync(lost).ConfigureAwait(false);
            await channel.CloseAsync(cancellationToken: lost).ConfigureAwait(false);
        }
        finally
        {
            taking.Close();
            await over.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Waits for the current message to finish; closing the channel then requeues the rest. The subscription stays open, because cancelling it would requeue messages in
    /// transit ahead of the older ones held here. Returns false if the wait is long and other consumers may take the waiting messages.
    /// </summary>
    private async Task<bool> EndsInOrderAsync(RabbitIntake taking, Task drained, CancellationToken lost)
    {
        taking.BeginNoMore();
        var since = clock.GetTimestamp();
        while (endpoint.Active > 0 && !drained.IsCompleted)
        {
            if (clock.GetElapsedTime(since) > LongestKeptBack && !HasOneConsumer)
            {
                return false;
            }

            await Task.Delay(PollInterval / 10, clock, lost).ConfigureAwait(false);
        }

        return true;
    }

    private bool HasOneConsumer =>
        ((RabbitMqReceiveEndpointContext)endpoint.Context).BrokerTopology.Queues.Any(queue =>
            queue.QueueArguments.TryGetValue("x-single-active-consumer", out var single) && single is true
        );

    private void Tried()
    {
        wasTried = true;
        tried();
    }

    /// <summary>True when it is time to close the channel, false when the channel or the queue is gone.</summary>
    private async Task<bool> WatchAsync(RabbitIntake taking, Task acknowledging, CancellationToken stopping, CancellationToken lost)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(lost, stopping);
        while (!stopping.IsCancellationRequested && !taking.ReturnsAll)
        {
            lost.ThrowIfCancellationRequested();
            if (acknowledging.IsCompleted)
            {
                await acknowledging.ConfigureAwait(false);
            }

            if (taking.IsCancelled || !taking.IsOpen)
            {
                return false;
            }

            await taking.ResizeAsync(lost).ConfigureAwait(false);
            await Task.Delay(PollInterval, clock, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return true;
    }

    [LoggerMessage(3304, LogLevel.Warning, "Endpoint {Endpoint} cannot receive from the broker; trying again: {Reason}")]
    private partial void LogLost(string endpoint, string reason);
}
