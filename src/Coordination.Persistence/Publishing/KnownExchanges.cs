using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Coordination.Persistence;

/// <summary>Caches per connection which exchanges exist, and checks a missing one again after a while. It never creates an exchange.</summary>
internal sealed class KnownExchanges(TimeProvider clock)
{
    /// <summary>An event without subscribers is normal. The price of the pause is that a first subscriber misses the events until the next check.</summary>
    private static readonly TimeSpan LongestForEvents = TimeSpan.FromSeconds(30);
    private readonly HashSet<string> there = new(StringComparer.Ordinal);
    private readonly MissingNames missing = new(clock);

    public ValueTask<bool> IsThereAsync(IConnection connection, string exchange, bool isMandatory, CancellationToken cancellationToken) =>
        there.Contains(exchange) ? ValueTask.FromResult(true)
        : missing.IsRecent(exchange, isMandatory ? MissingNames.FirstPause : LongestForEvents) ? ValueTask.FromResult(false)
        : new ValueTask<bool>(AskAsync(connection, exchange, cancellationToken));

    private async Task<bool> AskAsync(IConnection connection, string exchange, CancellationToken cancellationToken)
    {
        // Use a separate channel, because the broker closes it if the exchange does not exist.
        await using var channel = await connection.CreateChannelAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        try
        {
            await channel.ExchangeDeclarePassiveAsync(exchange, cancellationToken).ConfigureAwait(false);
            missing.Found(exchange);
            there.Add(exchange);
            return true;
        }
        catch (OperationInterruptedException answer) when (answer.ShutdownReason?.ReplyCode == 403)
        {
            // A passive declare needs a permission that publishing does not, so assume that the exchange exists.
            there.Add(exchange);
            return true;
        }
        catch (OperationInterruptedException answer) when (answer.ShutdownReason?.ReplyCode == 404)
        {
            missing.Missed(exchange);
            return false;
        }
    }
}
