namespace Coordination.Host.Backends;

/// <summary>Refreshes the gauges of backends while an exporter observes them.</summary>
internal sealed partial class BackendReporter(BackendAdmin admin, BackendGauges gauges, ILogger<BackendReporter> logger) : DetachedService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                if (gauges.IsObserved)
                    gauges.Update(await admin.ListAsync(BackendAdmin.Active, stoppingToken));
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

    [LoggerMessage(7302, LogLevel.Warning, "Reading the backends failed; their gauges keep the last values")]
    private partial void LogFailed(Exception error);
}
