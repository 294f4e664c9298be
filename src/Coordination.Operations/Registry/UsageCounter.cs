using System.Data.Common;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>Runs the <see cref="UsageFeed"/> in the background. Any number of hosts and monitors may do so.</summary>
internal sealed partial class UsageCounter(IUnitOfWorkFactory units, TimeProvider time, ILogger<UsageCounter> logger) : DetachedService
{
    private static readonly TimeSpan CountEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaintainEvery = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(30);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var (feed, store, pause) = (new UsageFeed(units), new UsageStore(units), CountEvery);
        long? maintainedAt = null;
        while (true)
        {
            await Task.Delay(pause, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var started = time.GetTimestamp();
            try
            {
                stoppingToken.ThrowIfCancellationRequested();
                pause = CountEvery;
                if (await feed.IsTakenAsync(stoppingToken))
                    continue;
                var hasMore = await feed.FollowAsync(stoppingToken);
                if (maintainedAt is not { } last || time.GetElapsedTime(last) >= MaintainEvery)
                {
                    await store.NoteDeclarationsAsync(stoppingToken);
                    maintainedAt = await store.ForgetAsync(stoppingToken) ? null : started;
                }
                // While it catches up, it pauses as long as it has worked, to leave the database to the runs.
                if (hasMore && time.GetElapsedTime(started) is var worked && worked < CountEvery)
                    pause = worked;
            }
            catch (Exception) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error)
            {
                // Other services report an unavailable database.
                LogFailed(error is DbException { IsTransient: true } ? LogLevel.Debug : LogLevel.Warning, error);
                pause = RetryAfter;
            }
        }
    }

    [LoggerMessage(EventId = 7601, Message = "Counting the registry's usage failed. It is retried in 30 seconds")]
    private partial void LogFailed(LogLevel level, Exception error);
}
