using System.Collections.Concurrent;
using System.ComponentModel;
using RabbitMQ.Client;

namespace Coordination.Persistence;

/// <summary>
/// Publishes on a dedicated connection, with one <see cref="PublishLane"/> per destination: the broker processes a channel in order, so a hung
/// queue would block all that share its channel. After a few hundred messages for that queue, the broker stops reading from the whole
/// connection. A connection that has unconfirmed publishes and receives no confirms is therefore reopened.
/// </summary>
/// <param name="user">This process's broker user.</param>
/// <param name="publishTimeout">How long a message waits for its confirm.</param>
/// <param name="clock">Measures the time without confirms.</param>
internal sealed class RabbitPublisher(string? user, TimeSpan publishTimeout, TimeProvider clock)
{
    /// <summary>From this priority on a quorum queue of RabbitMQ 4 delivers a message before the others.</summary>
    public const byte Urgent = 5;

    /// <summary>More destinations than this share channels.</summary>
    private const int MaxLanes = 32;

    private readonly int silentSeconds = (int)Math.Max(10, 2 * publishTimeout.TotalSeconds);
    private readonly ConcurrentDictionary<Guid, bool> suspects = new();
    private volatile Lanes? open;

    /// <summary>Connected, and the broker takes messages (it does not while it has a memory or disk alarm).</summary>
    public bool IsReady => open is { IsBlocked: false };

    /// <summary>Completes with the confirm.</summary>
    /// <exception cref="UndeliverableException">The broker does not take the message.</exception>
    /// <exception cref="UnknownExchangeException">The exchange does not exist.</exception>
    /// <exception cref="BrokerLostException">No confirm was received, so the message may or may not have arrived.</exception>
    public Task PublishAsync(string exchange, OutgoingMessage message) =>
        open is { IsBlocked: false } lanes
            ? lanes.Of(exchange).PublishAsync(exchange, message)
            : Task.FromException(new BrokerLostException());

    /// <summary>Publishes on a connection until it is lost, stops confirming or loses a channel.</summary>
    public async Task RunAsync(IConnection connection, CancellationToken lost)
    {
        // A lane uses a second channel during an exchange lookup. A ChannelMax of 0 means no limit.
        var count = connection.ChannelMax == 0 ? MaxLanes : Math.Clamp(connection.ChannelMax / 2, 1, MaxLanes);
        var lanes = new Lanes([.. Enumerable.Range(0, count).Select(_ => new PublishLane(connection, suspects, user, clock))]);
        connection.ConnectionBlockedAsync += (_, _) => lanes.Blocked(true);
        connection.ConnectionUnblockedAsync += (_, _) => lanes.Blocked(false);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(lost);
        Task[] working = [WatchAsync(lanes, over.Token), .. lanes.All.Select(lane => lane.RunAsync(over, () => open = null))];
        open = lanes;
        var first = await Task.WhenAny(working).ConfigureAwait(false);
        open = null;
        await over.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(working).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);
    }

    /// <summary>Throws when confirms stop. It counts timer ticks instead of elapsed time, because a frozen process cannot receive confirms.</summary>
    private async Task WatchAsync(Lanes lanes, CancellationToken over)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1), clock);
        var (heard, silent) = (0L, 0);
        while (silent <= silentSeconds && await timer.WaitForNextTickAsync(over).ConfigureAwait(false))
        {
            var answers = lanes.All.Sum(lane => lane.Answers);
            silent = answers == heard && !lanes.IsBlocked && lanes.All.Any(lane => lane.IsOwed) ? silent + 1 : 0;
            heard = answers;
        }

        throw new TimeoutException($"The broker has confirmed nothing for {silentSeconds} s.");
    }

    /// <summary>The lanes of one connection, assigned to destinations round-robin.</summary>
    private sealed class Lanes(PublishLane[] all)
    {
        private readonly ConcurrentDictionary<string, PublishLane> given = new(StringComparer.Ordinal);
        private uint assigned;
        private volatile bool blocked;

        public PublishLane[] All => all;

        public bool IsBlocked => blocked;

        public PublishLane Of(string exchange) =>
            given.GetOrAdd(exchange, static (_, lanes) => lanes.All[Interlocked.Increment(ref lanes.assigned) % lanes.All.Length], this);

        public Task Blocked(bool now)
        {
            blocked = now;
            return Task.CompletedTask;
        }
    }
}

/// <summary>The connection was lost or never established, so it is unknown whether the message arrived.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BrokerLostException() : Exception("The broker cannot be reached.");

/// <summary>The exchange has not been declared yet.</summary>
internal sealed class UnknownExchangeException(string exchange) : Exception($"There is no exchange {exchange}.");
