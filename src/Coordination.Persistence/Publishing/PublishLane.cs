using System.Collections.Concurrent;
using System.Threading.Channels;
using RabbitMQ.Client;

namespace Coordination.Persistence;

/// <summary>
/// Publishes on one channel, which is opened for the first message. Confirms are pipelined, so all messages in flight share the broker's flushes.
/// The lane tracks sequence numbers itself, because the client's tracking costs a task and a header per message.
/// 1. A queued message's exchange is looked up once: publishing to a missing one would close the channel and make all other outcomes unknown.
/// 2. The message is published, with the mandatory flag if it must be routed.
/// 3. A confirm completes it, a return or a nack rejects it, and a lost channel leaves its outcome unknown.
/// The broker closes the channel for a message that is too large or not permitted, without identifying the message.
/// The messages that were in flight are then published one at a time until the offending one is found.
/// </summary>
/// <param name="connection">The connection, whose end also ends the lane.</param>
/// <param name="suspects">The messages that were in flight when the broker closed their channel, on this or an earlier connection.</param>
/// <param name="user">This process's broker user.</param>
/// <param name="clock">Times the wait for a suspect's confirm.</param>
internal sealed class PublishLane(IConnection connection, ConcurrentDictionary<Guid, bool> suspects, string? user, TimeProvider clock)
{
    private static readonly TimeSpan LongestAlone = TimeSpan.FromSeconds(5);
    private readonly Channel<Publishing> waiting = Channel.CreateUnbounded<Publishing>(new UnboundedChannelOptions { SingleReader = true });
    private readonly KnownExchanges exchanges = new(clock);
    private volatile PublishSession? session;

    /// <summary>The number of acks and nacks so far.</summary>
    public long Answers => session?.Answers ?? 0;

    /// <summary>Whether any publish is unconfirmed.</summary>
    public bool IsOwed => session is { IsOwed: true };

    public Task PublishAsync(string exchange, OutgoingMessage message)
    {
        var publishing = new Publishing(exchange, message);
        return waiting.Writer.TryWrite(publishing) ? publishing.Done : Task.FromException(new BrokerLostException());
    }

    /// <summary>Publishes until cancelled or the channel is lost. The channel closes with the connection, because a hung one would not respond.</summary>
    /// <param name="over">Stops the lane. The lane cancels it when its channel is lost.</param>
    /// <param name="ending">Called before any message fails, so that callers do not attribute the failure to the destination.</param>
    public async Task RunAsync(CancellationTokenSource over, Action ending)
    {
        var (channel, inHand) = (default(IChannel), default(Publishing));
        try
        {
            while (await waiting.Reader.WaitToReadAsync(over.Token).ConfigureAwait(false))
            {
                while (waiting.Reader.TryRead(out var publishing))
                {
                    inHand = publishing;
                    if (await IsKnownAsync(publishing, over.Token).ConfigureAwait(false))
                    {
                        channel ??= await OpenAsync(over).ConfigureAwait(false);
                        await PublishAsync(channel, session!, publishing, over.Token).ConfigureAwait(false);
                    }
                }
            }
        }
        finally
        {
            ending();
            waiting.Writer.TryComplete();
            var left = session?.End() ?? [];
            if (connection.IsOpen && channel?.CloseReason is { Initiator: ShutdownInitiator.Peer } reason)
            {
                Accuse(left, reason.ReplyText);
            }

            foreach (var publishing in left)
            {
                publishing.Fail(new BrokerLostException());
            }

            inHand?.Fail(new BrokerLostException());
            while (waiting.Reader.TryRead(out var publishing))
            {
                publishing.Fail(new BrokerLostException());
            }
        }
    }

    private async Task<IChannel> OpenAsync(CancellationTokenSource over)
    {
        var options = new CreateChannelOptions(publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: false);
        var channel = await connection.CreateChannelAsync(options, over.Token).ConfigureAwait(false);
        session = new PublishSession(channel);
        channel.ChannelShutdownAsync += (_, _) => over.IsCancellationRequested ? Task.CompletedTask : over.CancelAsync();
        return channel;
    }

    /// <summary>Checks that the exchange exists. If not, it fails the publish and returns false.</summary>
    private async Task<bool> IsKnownAsync(Publishing publishing, CancellationToken over)
    {
        try
        {
            if (await exchanges.IsThereAsync(connection, publishing.Exchange, over).ConfigureAwait(false))
            {
                return true;
            }

            publishing.Fail(new UnknownExchangeException(publishing.Exchange));
        }
        catch (Exception error) when (connection.IsOpen && error is not (OperationCanceledException or OutOfMemoryException))
        {
            // The exchange name is invalid, or the lookup is not permitted.
            publishing.Fail(new UndeliverableException(error.Message, error));
        }

        suspects.TryRemove(publishing.Message.MessageId, out _);
        return false;
    }

    private async Task PublishAsync(IChannel channel, PublishSession opened, Publishing publishing, CancellationToken over)
    {
        var isSuspect = suspects.ContainsKey(publishing.Message.MessageId);
        if (isSuspect)
        {
            await opened.EmptyAsync(LongestAlone, clock, over).ConfigureAwait(false);
        }

        opened.Register(publishing);
        Failpoint.Hit(Failpoints.RowClaimed);
        try
        {
            await channel
                .BasicPublishAsync(
                    publishing.Exchange,
                    routingKey: "",
                    publishing.Message.Mandatory,
                    Properties(publishing),
                    publishing.Message.Body,
                    over
                )
                .ConfigureAwait(false);
        }
        catch (Exception error) when (channel.IsOpen && error is not (OperationCanceledException or OutOfMemoryException))
        {
            // The message cannot be framed. The client may have consumed a sequence number, so the channel must be recreated.
            publishing.Fail(new UndeliverableException(error.Message, error));
            throw;
        }

        if (isSuspect)
        {
            await opened.EmptyAsync(LongestAlone, clock, over).ConfigureAwait(false);
            if (publishing.IsAnswered)
            {
                suspects.TryRemove(publishing.Message.MessageId, out _);
            }
        }
    }

    /// <summary>Marks the messages as suspects, because one of them made the broker close the channel. A single suspect is rejected.</summary>
    private void Accuse(List<Publishing> left, string reason)
    {
        if (left.Count == 1)
        {
            left[0].Fail(new UndeliverableException($"The broker closed the channel because of this message: {reason}"));
        }

        foreach (var publishing in left)
        {
            suspects.TryAdd(publishing.Message.MessageId, true);
        }
    }

    private BasicProperties Properties(Publishing publishing)
    {
        var message = publishing.Message;
        var properties = new BasicProperties
        {
            Persistent = true,
            MessageId = message.MessageId.ToString(),
            ContentType = message.ContentType,
        };
        if (message.Urgent)
        {
            properties.Priority = RabbitPublisher.Urgent;
        }

        if (message.CorrelationId is { } correlation)
        {
            properties.CorrelationId = correlation.ToString();
        }

        // Receivers can trust this property, because the broker closes the channel of a publisher that claims to be another user.
        if (user is not null)
        {
            properties.UserId = user;
        }

        if (message.Headers.Count > 0)
        {
            var headers = new Dictionary<string, object?>(message.Headers.Count, StringComparer.Ordinal);
            foreach (var (key, value) in message.Headers)
            {
                headers[key] = value;
            }

            properties.Headers = headers;
        }

        return properties;
    }
}
