using Coordination.Persistence;
using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>
/// Stops attempts of this process that their run does not want any more. The run says so in the claim itself, so that it is heard whatever waits in a queue. And looks
/// after what stopped attempts, of any process, have left in doubt.
/// </summary>
internal sealed class CancelWatch(
    ClaimStore claims,
    RunningAttempts running,
    LeftEffects left,
    TimeProvider time,
    ILogger<CancelWatch> logger
) : DetachedService
{
    private static readonly TimeSpan Every = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan AfterStops = TimeSpan.FromSeconds(15);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(WatchAsync(stoppingToken), AskAsync(stoppingToken));

    private async Task AskAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            await Task.Delay(AfterStops, time, stoppingToken);
            try
            {
                while (await left.AskAboutAsync(stoppingToken) > 0) { }
            }
            catch (Exception exception) when (!stoppingToken.IsCancellationRequested)
            {
                if (DatabaseSetup.FaultOf(exception) is null)
                {
                    logger.CancelWatchFailed(exception);
                }
            }
        }
    }

    private async Task WatchAsync(CancellationToken stoppingToken)
    {
        var pause = Every;
        while (!stoppingToken.IsCancellationRequested)
        {
            await Task.Delay(pause, time, stoppingToken);
            pause = await LookAsync(stoppingToken) ? Every : AfterFailure;
        }
    }

    /// <summary>False when the database could not be asked.</summary>
    internal async Task<bool> LookAsync(CancellationToken cancellationToken)
    {
        if (running.Count == 0)
        {
            return true;
        }

        try
        {
            foreach (var (id, epoch) in await claims.CancelledAsync(cancellationToken))
            {
                running.Cancel(id, epoch);
            }

            return true;
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            if (DatabaseSetup.FaultOf(exception) is null)
            {
                logger.CancelWatchFailed(exception);
            }
            return false;
        }
    }
}
