using Coordination.Persistence;

namespace Coordination.Host.Locks;

/// <summary>Refreshes the gauges of locks while an exporter observes them.</summary>
internal sealed partial class LockReporter(IUnitOfWorkFactory units, LockGauges gauges, ILogger<LockReporter> logger) : DetachedService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private static readonly Statement Totals = new(
        """
        SELECT (SELECT count(*) FROM (SELECT DISTINCT tenant, name FROM coordination.coord_v1_locks WHERE granted_at IS NOT NULL AND closed_until IS NULL) AS held),
          (SELECT count(DISTINCT ticket) FROM coordination.coord_v1_locks)
        """
    );

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                if (gauges.IsObserved)
                    gauges.Update(
                        (await units.QueryAsync(Totals, row => new LockTotals(row.GetInt64(0), row.GetInt64(1)), stoppingToken))[0]
                    );
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                break;
            }
            catch (Exception error)
            {
                LogFailed(error);
            }
            await Task.Delay(Interval, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(7303, LogLevel.Warning, "Reading the locks failed; their gauges keep the last values")]
    private partial void LogFailed(Exception error);
}
