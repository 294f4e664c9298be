using Coordination.Contracts;
using Microsoft.Extensions.Logging;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Coordination.Persistence;

/// <summary>The exchanges of the host's own events. A host declares them, because the broker logs an error whenever a publisher looks for a missing one.</summary>
internal static partial class EventExchanges
{
    public static IReadOnlySet<string> All { get; } =
        MessageRights
            .All.Where(right => right.Receiver == MessageReceiver.Everyone)
            .Select(right => Wire.EventExchange(right.Contract.Name, right.Contract.Major))
            .ToHashSet(StringComparer.Ordinal);

    /// <summary>Declares them as MassTransit would for a subscriber. A refusal does not stop publishing.</summary>
    public static async Task DeclareAsync(IConnection connection, ILogger logger, CancellationToken cancellationToken)
    {
        var left = new Queue<string>(All);
        while (left.Count > 0)
        {
            await using var channel = await connection.CreateChannelAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
            try
            {
                while (left.TryDequeue(out var exchange))
                {
                    await channel
                        .ExchangeDeclareAsync(exchange, ExchangeType.Fanout, durable: true, cancellationToken: cancellationToken)
                        .ConfigureAwait(false);
                }
            }
            catch (OperationInterruptedException refusal) when (refusal.ShutdownReason?.ReplyCode == 406)
            {
                // A subscriber has declared this one with another type or other arguments. The broker has closed the channel.
            }
            catch (OperationInterruptedException refusal) when (refusal.ShutdownReason?.ReplyCode == 403)
            {
                NotPermitted(logger, refusal.ShutdownReason.ReplyText);
                return;
            }
        }
    }

    [LoggerMessage(
        3305,
        LogLevel.Warning,
        "This host may not declare the exchanges of its events, so the broker logs an error whenever it looks for a missing one. "
            + "Grant its user the configure permission, or declare them at deployment and set RabbitMqOptions.DeclareTopology to false ({Reason})"
    )]
    private static partial void NotPermitted(ILogger logger, string reason);
}

/// <summary>This process is no host, and its broker user may not publish a host's events.</summary>
internal sealed class LeftToHostException() : Exception("Only a host may publish this event.");
