using Coordination.Contracts.V1;

namespace Coordination.Workers;

/// <summary>Computes the backoff before the next call of a failed effect. Pure.</summary>
internal static class RetryDelays
{
    private static readonly TimeSpan First = TimeSpan.FromMilliseconds(200);

    /// <summary>The default cap on the backoff. It does not limit <c>Retry-After</c> or the extra delay before the last call.</summary>
    public static readonly TimeSpan Cap = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Adds full jitter, <c>random(0, min(cap, 200 ms * 2^failures))</c> (AWS Architecture Blog, "Exponential Backoff And Jitter", 2015), to the
    /// delay that the target requested. Without the jitter, callers that were refused together would retry together.
    /// </summary>
    /// <param name="failures">Failed calls so far, 1 or more.</param>
    /// <param name="retryAfter">The delay that the target requested.</param>
    /// <param name="jitter">Random, 0 up to 1.</param>
    /// <param name="plan">The plan's retry policy, with its base delay and cap; null if it has none.</param>
    public static TimeSpan After(int failures, TimeSpan? retryAfter, double jitter, RetryPolicy? plan = null)
    {
        var first = plan?.BaseDelayMs ?? First.TotalMilliseconds;
        var cap = Math.Max(first, plan?.MaxDelayMs ?? Cap.TotalMilliseconds);
        var ceiling = Backoff.After(failures, TimeSpan.FromMilliseconds(first), TimeSpan.FromMilliseconds(cap));
        return (retryAfter ?? TimeSpan.Zero) + TimeSpan.FromMilliseconds(ceiling.TotalMilliseconds * jitter);
    }

    /// <summary>
    /// Returns the extra delay before the last call, because retries within seconds would all hit the same outage. Jitter adds up to 50%, so that
    /// workers do not retry together.
    /// </summary>
    public static TimeSpan BeforeLast(TimeSpan outage, double jitter) => outage * (1 + jitter / 2);
}
