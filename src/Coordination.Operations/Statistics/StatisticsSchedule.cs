using Npgsql;

namespace Coordination.Operations;

/// <summary>When figures are counted, in the rests of whoever keeps the list of runs. What goes wrong here is tried again later: the list does not suffer from it.</summary>
internal sealed partial class StatisticsSchedule(
    IProjectionLink link,
    AgentReads agents,
    BrokerQueues broker,
    TimeProvider time,
    ILogger logger
)
{
    private static readonly TimeSpan CountEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ForgetEvery = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan AfterFault = TimeSpan.FromMinutes(1);

    private readonly StatisticsFeed feed = new(link);
    private bool isOpen;
    private TimeSpan pause;
    private long countedAt = time.GetTimestamp();
    private long lookedAt = time.GetTimestamp();
    private long forgotAt = time.GetTimestamp();

    /// <summary>Does what it is time for.</summary>
    public async Task TakeAsync(CancellationToken cancellationToken)
    {
        if (time.GetElapsedTime(countedAt) < pause)
            return;
        countedAt = time.GetTimestamp();
        try
        {
            if (!isOpen)
                await feed.OpenAsync(cancellationToken);
            isOpen = true;
            pause = await feed.FollowAsync(cancellationToken) ? TimeSpan.Zero : CountEvery;
            if (time.GetElapsedTime(lookedAt) >= PollInterval)
            {
                lookedAt = time.GetTimestamp();
                // The next reading knows what waits in the broker.
                broker.Watch();
                await feed.SampleAsync((await agents.GetAsync(cancellationToken)).Rows, cancellationToken);
            }
            if (time.GetElapsedTime(forgotAt) >= ForgetEvery)
            {
                forgotAt = time.GetTimestamp();
                await feed.ForgetAsync(cancellationToken);
            }
        }
        catch (PostgresException error) when (error.SqlState is PostgresErrorCodes.ReadOnlySqlTransaction)
        {
            // The list cannot be written either, and needs a new session.
            throw;
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            (isOpen, pause) = (false, AfterFault);
            LogFailed(error);
        }
    }

    [LoggerMessage(
        7206,
        LogLevel.Warning,
        "Updating the monitor's statistics failed. The update is retried in a minute, and no data is lost"
    )]
    private partial void LogFailed(Exception error);
}
