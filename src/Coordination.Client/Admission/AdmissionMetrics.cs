using System.Diagnostics.Metrics;
using Coordination.Persistence;

namespace Coordination.Client;

/// <summary>The metric of admission limits.</summary>
internal sealed class AdmissionMetrics : IDisposable
{
    /// <summary>Clients are not disposed, so those of a process share one meter.</summary>
    public static readonly AdmissionMetrics Shared = new();

    private readonly Meter meter = new(PersistenceMetrics.Name);
    private readonly Counter<long> refused;

    private AdmissionMetrics() =>
        refused = meter.CreateCounter<long>("coordination.admission.refused", "{run}", "Submissions that an admission limit refused");

    public void Refused(AdmissionException refusal) =>
        refused.Add(1, new("limit", refusal.LimitId), new("cause", EnumNames.Of(refusal.Cause)));

    public void Dispose() => meter.Dispose();
}
