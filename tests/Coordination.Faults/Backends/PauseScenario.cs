using Coordination.Testing;
using Coordination.Testing.Providers;

namespace Coordination.Faults.Backends;

/// <summary>While all workers call a backend, one call gets HTTP 429 with <c>Retry-After</c>. The provider would serve every other call.</summary>
internal sealed class PauseScenario(OutageSettings settings, BackendFleet fleet, LoggingProvider provider, Findings found)
{
    private const string Backend = "paused";

    /// <summary>The seconds within which the whole fleet must know.</summary>
    private const double Spread = 2;

    public async Task RunAsync(CancellationToken ct)
    {
        var busy = new BusyFleet(settings, provider);
        provider.Follow(call =>
            busy.IsReachedBy(call)
                ? new TimedReply(Reply.Error(ProviderError.RateLimited, settings.RetryAfter), TimeSpan.Zero)
                : busy.Serve(call)
        );
        // The steps of the other workers must have calls left after the first two seconds.
        await fleet.SubmitAsync(Backend, settings.Steps, Math.Max(settings.Calls, 7), Backend);
        await Eventually.Until(() => provider.Calls.Any(call => call.Error is not null), settings.MaxWait, "all workers to call", ct);

        var refused = provider.Calls.Single(call => call.Error is not null);
        var (length, hasOpened) = (settings.RetryAfter.TotalSeconds, false);
        await Eventually.Until(
            async () => (hasOpened = await fleet.IsOpenAsync(Backend, ct)) || provider.Now > refused.Start + length,
            settings.MaxWait,
            "the pause to end",
            ct
        );
        var result = await fleet.EndOfAsync(Backend, settings.Steps, settings.MaxWait, ct);

        var starts = provider.Calls.Select(call => call.Start - refused.Start).ToList();
        var inPause = starts.Count(start => start >= Spread && start < length);
        found.Facts.Add(
            $"Retry-After {length:0}: {inPause} calls from second {Spread} to {length:0}; the last before at {starts.Last(start => start < Spread):0.00} s, "
                + $"the first after at {starts.Find(start => start >= length):0.00} s; {result}"
        );
        found.Require(inPause == 0, "UPS-09", $"{inPause} calls started during the pause");
        found.Require(!hasOpened, "UPS-09", "the pause opened the breaker");
        found.Require(result.IsComplete, "UPS-09", $"{result}");
    }
}
