using Microsoft.Extensions.Logging;

namespace Coordination.Persistence;

/// <summary>
/// Deletes expired inbox rows, redelivery counts and settled dead letters in bounded batches, with a pause between batches. Any number of
/// processes may run it, because it skips locked rows.
/// </summary>
internal sealed partial class RetentionSweep(
    IUnitOfWorkFactory units,
    RetentionOptions options,
    TimeProvider time,
    ILogger<RetentionSweep> logger
) : DetachedService
{
    /// <summary>Deletes all expired rows and returns their number.</summary>
    public async Task<long> SweepAsync(CancellationToken cancellationToken) =>
        (
            units is PostgresStore
                ? await new InboxRetention(units, options, RepeatAsync).SweepAsync(cancellationToken)
                : await RemoveAsync("inbox", "received_at", options.Inbox, cancellationToken)
        )
        + await RemoveAsync("redelivery", "at", options.Redeliveries, cancellationToken)
        // Open dead letters have no settled_at, so they never expire.
        + await RemoveAsync("dead_letter", "settled_at", options.DeadLetters, cancellationToken);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(options.Every, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                var removed = await SweepAsync(stoppingToken);
                if (removed > 0)
                {
                    LogRemoved(removed);
                }
            }
            catch (System.Data.Common.DbException error) when (error.SqlState == "42501")
            {
                // A team's role may not delete these rows. A host's sweep deletes them.
                LogNoRight();
                return;
            }
            catch (Exception error) when (error is not OperationCanceledException)
            {
                // The database is unavailable or busy. The next sweep retries.
                LogFailed(error);
            }
        }
    }

    private Task<long> RemoveAsync(string table, string column, TimeSpan keep, CancellationToken cancellationToken) =>
        RepeatAsync(units.Dialect.DeleteSome(table, $"{Sql.Raw(column)} < (SELECT {-keep:fromNow})", options.BatchSize), cancellationToken);

    /// <summary>Runs a statement that touches at most a batch until it finds less; returns the number of rows.</summary>
    private async Task<long> RepeatAsync(Statement statement, CancellationToken cancellationToken)
    {
        long removed = 0;
        while (true)
        {
            var batch = await units.ExecuteAsync(statement, cancellationToken);
            removed += batch;
            if (batch < options.BatchSize)
            {
                return removed;
            }

            await Task.Delay(options.Pause, time, cancellationToken);
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "Retention deleted {Rows} expired rows.")]
    private partial void LogRemoved(long rows);

    [LoggerMessage(Level = LogLevel.Information, Message = "This database role may not delete expired rows; the hosts will.")]
    private partial void LogNoRight();

    [LoggerMessage(Level = LogLevel.Warning, Message = "Retention could not delete expired rows; the next sweep will try again.")]
    private partial void LogFailed(Exception error);
}
