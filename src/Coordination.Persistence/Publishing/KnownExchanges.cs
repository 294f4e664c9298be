using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Coordination.Persistence;

/// <summary>Caches per connection which exchanges exist, and checks a missing one again after a while. It never creates an exchange.</summary>
internal sealed class KnownExchanges(TimeProvider clock)
{
    private static readonly TimeSpan AskAgain = TimeSpan.FromSeconds(1);
    private readonly HashSet<string> there = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> missing = new(StringComparer.Ordinal);

    public ValueTask<bool> IsThereAsync(IConnection connection, string exchange, CancellationToken cancellationToken) =>
        there.Contains(exchange) ? ValueTask.FromResult(true)
        : missing.TryGetValue(exchange, out var asked) && clock.GetElapsedTime(asked) < AskAgain ? ValueTask.FromResult(false)
        : new ValueTask<bool>(AskAsync(connection, exchange, cancellationToken));

    private async Task<bool> AskAsync(IConnection connection, string exchange, CancellationToken cancellationToken)
    {
        // Use a separate channel, because the broker closes it if the exchange does not exist.
        await using var channel = await connection.CreateChannelAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        try
        {
            await channel.ExchangeDeclarePassiveAsync(exchange, cancellationToken).ConfigureAwait(false);
            missing.Remove(exchange);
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
            missing[exchange] = clock.GetTimestamp();
            return false;
        }
    }
}
