using Coordination.Testing;
using Coordination.Testing.Providers;

namespace Coordination.Faults.Backends;

/// <summary>A backend under load answers HTTP 500 and 503 for a while, and all workers are killed while its breaker is open.</summary>
internal sealed class OutageScenario(OutageSettings settings, BackendFleet fleet, LoggingProvider provider, Findings found)
{
    private const string Backend = "failing";

    /// <summary>The seconds within which the whole fleet must know.</summary>
    private const double Spread = 2;

    private readonly BusyFleet busy = new(settings, provider);
    private volatile bool isHanging;
    private volatile bool mayEnd;
    private double? begin;
    private int errors;

    public async Task RunAsync(CancellationToken ct)
    {
        provider.Follow(Answer);
        await fleet.SubmitAsync(Backend, settings.Steps, settings.Calls, Backend);
        await Eventually.Until(() => fleet.IsOpenAsync(Backend, ct), settings.MaxWait, "the breaker to open", ct);
        var opened = provider.Now;

        await UntilAsync(() => provider.Now > opened + Spread, "the fleet to know");
        var known = provider.Now;
        isHanging = true;
        await UntilAsync(() => provider.Calls.Any(call => call.Start > known && double.IsInfinity(call.End)), "a probe");
        var killed = provider.Now;
        List<double> kills = [killed];
        isHanging = false;
        await RestartAsync();
        if (settings.RestartsTwice)
        {
            await UntilAsync(() => provider.Calls.Any(call => call.Start > killed && call.End + Spread < provider.Now), "a probe to fail");
            kills.Add(provider.Now);
            await RestartAsync();
        }

        mayEnd = true;
        var result = await fleet.EndOfAsync(Backend, settings.Steps, settings.Outage + settings.MaxWait, ct);
        found.Require(result.IsComplete, "UPS-06", $"after the outage, {result}");
        found.Require(!await fleet.IsOpenAsync(Backend, ct), "UPS-06", "the breaker has not closed");
        Check(provider.Calls, opened, kills, result);

        Task UntilAsync(Func<bool> condition, string what) => Eventually.Until(condition, settings.MaxWait, what, ct);

        async Task RestartAsync()
        {
            await fleet.RestartAsync(ct);
            found.Require(await fleet.IsOpenAsync(Backend, ct), "UPS-05", "the breaker was closed after a restart");
        }
    }

    private TimedReply Answer(ProviderCall call)
    {
        begin ??= busy.IsReachedBy(call) ? call.Start : null;
        return begin is null || (mayEnd && call.Start - begin >= settings.Outage.TotalSeconds)
            ? busy.Serve(call)
            : new TimedReply(
                Reply.Error(++errors % 2 == 0 ? ProviderError.ServerError : ProviderError.Overloaded),
                isHanging ? Timeout.InfiniteTimeSpan : settings.ErrorLatency
            );
    }

    /// <summary>From the opening to the second good answer, every call is a probe. It must be alone, and after a failed one the breaker stays open twice as long.</summary>
    private void Check(IReadOnlyList<ProviderCall> log, double opened, List<double> kills, LoadResult result)
    {
        var later = log.Where(call => call.Start > opened + Spread).ToList();
        var probes = later.Take(later.FindLastIndex(call => call.Error is not null) + 3).ToList();
        var open = 5.0;
        foreach (var (probe, next) in probes.Zip(later.Skip(1)))
        {
            var hasFailed = probe.Error is not null && !(probe.Start < kills[0] && probe.End > kills[0]);
            var gap = hasFailed ? open *= 2 : 0;
            found.Require(
                next.Start >= probe.End + gap,
                "UPS-06",
                $"the probe of second {Second(probe.Start)} ended at {Second(probe.End)}, and the next call came at {Second(next.Start)}"
            );
        }

        found.Require(probes.Count(probe => probe.Start > kills[^1]) >= 2, "reach", "there were no two probes after the last restart");
        var failed = log.Where(call => call.Error is not null).ToList();
        found.Facts.Add(
            $"outage of {settings.Outage.TotalSeconds:0} s: {failed.Count} calls went into it, {failed.Count(call => call.Start > opened + Spread)} of them probes; "
                + $"the breaker was open at second {Second(opened)}; all workers killed at {string.Join(" and ", kills.Select(Second))}"
        );
        found.Facts.Add(
            $"probes at {string.Join(", ", probes.Select(probe => $"{Second(probe.Start)} ({(probe.Error is null ? "good" : "bad")})"))}; "
                + $"{result} at second {Second(provider.Now)}"
        );

        string Second(double time) => $"{time - begin:0.0}";
    }
}
