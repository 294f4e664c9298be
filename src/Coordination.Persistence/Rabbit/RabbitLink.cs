using MassTransit;
using MassTransit.RabbitMqTransport;
using Microsoft.Extensions.Logging;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Coordination.Persistence;

/// <summary>
/// A broker connection that reconnects whenever it is lost. Consuming and publishing use separate connections, so that acknowledgements continue
/// while a broker alarm blocks publishers.
/// </summary>
/// <param name="settings">Where the broker is.</param>
/// <param name="purpose">What the connection is for, in its name and in the log.</param>
/// <param name="login">Notified whether the login succeeded, or null if that is not needed.</param>
/// <param name="clock">Measures the pauses.</param>
/// <param name="logger">Logs lost connections.</param>
internal sealed partial class RabbitLink(
    RabbitMqHostSettings settings,
    string purpose,
    BrokerLogin? login,
    TimeProvider clock,
    ILogger logger
)
{
    /// <summary>The client property that tells our connections from MassTransit's.</summary>
    public const string Purpose = "coordination-purpose";

    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    /// <summary>This process's broker user.</summary>
    public string? User => settings.Username;

    /// <summary>
    /// Connects and calls <paramref name="use"/> with the connection and a token that is cancelled when it is lost, repeatedly until stopped. If
    /// <paramref name="use"/> throws, the connection is closed and reopened after a backoff.
    /// </summary>
    /// <param name="use">Works on a connection.</param>
    /// <param name="stopping">Stops reconnecting.</param>
    /// <param name="ended">Also ends the current connection. It defaults to <paramref name="stopping"/>.</param>
    public async Task RunAsync(Func<IConnection, CancellationToken, Task> use, CancellationToken stopping, CancellationToken? ended = null)
    {
        var pause = TimeSpan.Zero;
        string? failure = null;
        while (!stopping.IsCancellationRequested)
        {
            long? since = null;
            try
            {
                var connection = await ConnectAsync(stopping).ConfigureAwait(false);
                await using var closing = new Closing(connection, clock);
                login?.Succeeded();
                using var lost = CancellationTokenSource.CreateLinkedTokenSource(ended ?? stopping);
                connection.ConnectionShutdownAsync += (_, _) => lost.CancelAsync();
                if (failure is not null)
                {
                    LogBack(purpose);
                }

                since = clock.GetTimestamp();
                var cut = new Action(() => _ = connection.AbortAsync());
                Failpoint.OnCut(FailpointCut.Broker, cut);
                await use(connection, lost.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                login?.Failed();
                if (since is { } connected && clock.GetElapsedTime(connected) > LongestPause)
                {
                    // The connection was stable, so reset the backoff. One that fails on first use (a queue that cannot be declared) does not count.
                    (failure, pause) = (null, TimeSpan.Zero);
                }

                var reason = Reason(error);
                if (!string.Equals(reason, failure, StringComparison.Ordinal) && !stopping.IsCancellationRequested)
                {
                    LogLost(purpose, $"{settings.Host}:{settings.Port}", reason);
                }

                failure = reason;
            }

            try
            {
                // Retry immediately the first time, then with exponential backoff and jitter.
                await Task.Delay(pause * (0.5 + Random.Shared.NextDouble()), clock, stopping).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                return;
            }

            pause = Backoff.Next(pause, TimeSpan.FromMilliseconds(100), LongestPause);
        }
    }

    private async Task<IConnection> ConnectAsync(CancellationToken cancellationToken)
    {
        var factory = settings.GetConnectionFactory();
        factory.ClientProperties[Purpose] = purpose;
        await settings.Refresh(factory).ConfigureAwait(false);
        var name = $"{settings.ClientProvidedName ?? "coordination"} ({purpose})";
        return settings.EndpointResolver is { } nodes
            ? await factory.CreateConnectionAsync(nodes, name, cancellationToken).ConfigureAwait(false)
            : await factory.CreateConnectionAsync([settings.Host], name, cancellationToken).ConfigureAwait(false);
    }

    private static string Reason(Exception error) =>
        error is BrokerUnreachableException { InnerException: { } inner }
            ? inner.GetBaseException().Message
            : $"{error.GetType().Name}: {error.GetBaseException().Message}";

    /// <summary>Bounds the wait for a close. The broker does not confirm closing a connection with a hung channel, and the client would wait 15 s.</summary>
    private sealed class Closing(IConnection connection, TimeProvider clock) : IAsyncDisposable
    {
        private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

        public async ValueTask DisposeAsync() =>
            await connection.DisposeAsync().AsTask().WaitAsync(MaxWait, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(3301, LogLevel.Warning, "The broker connection for {Purpose} to {Place} is lost; trying again ({Error})")]
    private partial void LogLost(string purpose, string place, string error);

    [LoggerMessage(3302, LogLevel.Information, "The broker connection for {Purpose} is restored")]
    private partial void LogBack(string purpose);
}
