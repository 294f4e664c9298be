using System.Collections.Concurrent;
using System.Threading.Channels;
using RabbitMQ.Client;

namespace Coordination.Persistence;

/// <summary>
/// Publishes on one channel, which is opened for the first message, without waiting for one confirm before the next message: all that is under way shares the
/// broker's flushes. The client's own tracking is off, because it costs a task and a header per message; sequence numbers are kept here.
/// 1. A message waits in a queue; 2. its exchange is looked up once (a publish to one that is missing would close the channel and make the
/// outcome of all others unknown); 3. it is published, mandatory where it must arrive; 4. a confirm completes it, a return or a negative
/// confirm refuses it, a lost channel leaves its outcome unknown.
/// The broker closes the channel for a message it does not even look at (too large, not allowed) and does not say which one it was. What was under way then is
/// published one at a time until the guilty one is known.
/// </summary>
/// <param name="connection">The lane ends with it.</param>
/// <param name="suspects">Messages that were under way when the broker closed their channel, also on an earlier connection.</param>
/// <param name="user">Whom the broker knows this process as.</param>
/// <param name="clock">Ends the wait for a suspect's answer.</param>
internal sealed class PublishLane(IConnection connection, ConcurrentDictionary<Guid, bool> suspects, string? user, TimeProvider clock)
{
    private static readonly TimeSpan LongestAlone = TimeSpan.FromSeconds(5);
    private readonly Channel<Publishing> waiting = Channel.CreateUnbounded<Publishing>(new UnboundedChannelOptions { SingleReader = true });
    private readonly KnownExchanges exchanges = new(clock);
    private volatile PublishSession? session;

    /// <summary>Confirms and refusals so far.</summary>
    public long Answers => session?.Answers ?? 0;

    /// <summary>The broker owes an answer.</summary>
    public bool IsOwed => session is { IsOwed: true };

    public Task PublishAsync(string exchange, OutgoingMessage message)
    {
        var publishing = new Publishing(exchange, message);
        return waiting.Writer.TryWrite(publishing) ? publishing.Done : Task.FromException(new BrokerLostException());
    }

    /// <summary>Works until it is ended or its channel is lost. The channel is closed with the connection: one that hangs would not answer.</summary>
    /// <param name="over">Ends it, and is cancelled when its channel is lost.</param>
    /// <param name="ending">Called before any message fails: whoever hears of that must not blame its destination.</param>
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

    /// <summary>False when it has been told that there is no such exchange.</summary>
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
            // No name for an exchange, or one that may not be asked for.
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
            // It cannot be put into a frame. The client has counted it or not: the numbers hold no longer, and the channel is made anew.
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

    /// <summary>The broker has closed the channel because of one of these.</summary>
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

        // The broker closes the channel of whoever claims to be another: receivers can rely on it.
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
