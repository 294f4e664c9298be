using System.Diagnostics.Metrics;
using Coordination.Persistence;

namespace Coordination.Host.Locks;

/// <summary>The gauges of locks. They have no tags, because plans choose the names.</summary>
internal sealed class LockGauges : IDisposable
{
    private readonly Meter meter = new(PersistenceMetrics.Name);
    private readonly Instrument[] gauges;
    private volatile LockTotals totals = new(0, 0);

    public LockGauges() =>
        gauges = [
            meter.CreateObservableGauge("coordination.locks.active", () => totals.Held, "{lock}", "Names that a step or a run holds"),
            meter.CreateObservableGauge(
                "coordination.locks.waiting",
                () => totals.Waiting,
                "{request}",
                "Steps, compensations and runs that wait for locks"
            ),
        ];

    public bool IsObserved => gauges.Any(gauge => gauge.Enabled);

    public void Update(LockTotals current) => totals = current;

    public void Dispose() => meter.Dispose();
}

internal sealed record LockTotals(long Held, long Waiting);
