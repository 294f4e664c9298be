using Microsoft.Extensions.Logging;

namespace Coordination.Workers;

/// <summary>
/// Polls for attempts of this process that their run has cancelled. The run flags the claim itself, so a queue backlog cannot delay the cancellation.
/// Also marks as in doubt the unfinished effects of cancelled attempts of any process.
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
            pause = await PollAsync(stoppingToken) ? Every : AfterFailure;
        }
    }

    /// <summary>Polls once. Returns false if the database could not be queried.</summary>
    internal async Task<bool> PollAsync(CancellationToken cancellationToken)
    {
        if (running.Count == 0)
        {
            return true;
        }

        try
        {
            foreach (var (id, epoch, isAbandoned) in await claims.CancelledAsync(cancellationToken))
            {
                running.Cancel(id, epoch, isAbandoned);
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
