namespace Coordination.Host.Backends;

/// <summary>Refreshes the gauges of backends while an exporter observes them.</summary>
internal sealed partial class BackendReporter(BackendAdmin admin, BackendGauges gauges, ILogger<BackendReporter> logger)
    : PeriodicService(Interval, TimeProvider.System)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    protected override bool StartsAtOnce => true;

    protected override async Task PassAsync(CancellationToken cancellationToken)
    {
        if (gauges.IsObserved)
            gauges.Update(await admin.ListAsync(BackendAdmin.Active, cancellationToken));
    }

    protected override void OnFailure(Exception error, bool isRepeated) => LogFailed(error);

    [LoggerMessage(7302, LogLevel.Warning, "Reading the backends failed; their gauges keep the last values")]
    private partial void LogFailed(Exception error);
}
