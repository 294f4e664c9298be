namespace Coordination.Faults.Backends;

/// <summary>What the provider's log shows for a period.</summary>
/// <param name="Calls">The calls that arrived in it.</param>
/// <param name="Use">The part of the quota that served calls occupied.</param>
internal sealed record QuotaUse(double Seconds, int Calls, int Refused, double Use)
{
    public double RefusedPart => (double)Refused / Calls;

    /// <summary>A served call counts with its nominal latency, so a slow provider does not raise the use.</summary>
    public static QuotaUse Of(IReadOnlyList<ProviderCall> log, QuotaSettings settings, double from, double to)
    {
        var arrived = log.Where(call => call.Start >= from && call.Start < to).ToList();
        var busy = log.Where(call => call.Error is null)
            .Sum(call => Math.Max(0, Math.Min(call.Start + settings.Latency.TotalSeconds, to) - Math.Max(call.Start, from)));
        return new QuotaUse(to - from, arrived.Count, arrived.Count(call => call.Error is not null), busy / settings.Limit / (to - from));
    }

    /// <summary>The work runs out when fewer steps have calls left than the provider serves at a time.</summary>
    public static double WorkRunsOut(IReadOnlyList<ProviderCall> log, int limit) =>
        log.GroupBy(call => call.Run).Select(run => run.Max(call => call.End)).OrderDescending().Take(limit).Last();

    public override string ToString() =>
        $"{Seconds:0.0} s, {100 * Use:0.0} % of the quota used, {Refused} of {Calls} calls refused ({100 * RefusedPart:0.0} %)";
}
