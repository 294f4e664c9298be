using Coordination.Persistence;

namespace Coordination.Host.Locks;

/// <summary>Refreshes the gauges of locks while an exporter observes them.</summary>
internal sealed partial class LockReporter(IUnitOfWorkFactory units, LockGauges gauges, ILogger<LockReporter> logger)
    : PeriodicService(Interval, TimeProvider.System)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private static readonly Sql Totals = $"""
        SELECT (SELECT count(*) FROM (SELECT DISTINCT tenant, name FROM coordination.coord_v1_locks WHERE granted_at IS NOT NULL AND closed_until IS NULL) AS names) AS held,
          (SELECT count(DISTINCT ticket) FROM coordination.coord_v1_locks) AS requests
        """;

    protected override bool StartsAtOnce => true;

    protected override async Task PassAsync(CancellationToken cancellationToken)
    {
        if (gauges.IsObserved)
            gauges.Update(
                (await units.QueryAsync(Totals, row => new LockTotals(row.Long("held"), row.Long("requests")), cancellationToken))[0]
            );
    }

    protected override void OnFailure(Exception error, bool isRepeated) => LogFailed(error);

    [LoggerMessage(7303, LogLevel.Warning, "Reading the locks failed; their gauges keep the last values")]
    private partial void LogFailed(Exception error);
}
