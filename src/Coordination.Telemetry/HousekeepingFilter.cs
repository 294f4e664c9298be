using System.Diagnostics;
using OpenTelemetry;

namespace Coordination.Telemetry;

/// <summary>
/// Drops the spans of some sources unless they continue a recorded trace, so that polling and announcements make no traces. It is a processor,
/// because a sampler does not see the source and would replace the one that <c>OTEL_TRACES_SAMPLER</c> selects.
/// </summary>
internal sealed class HousekeepingFilter(string[] sources) : BaseProcessor<Activity>
{
    public override void OnStart(Activity data)
    {
        if (
            (data.ParentSpanId == default || data.Parent is { Recorded: false })
            && sources.Contains(data.Source.Name, StringComparer.Ordinal)
        )
        {
            data.IsAllDataRequested = false;
            data.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
        }
    }
}
