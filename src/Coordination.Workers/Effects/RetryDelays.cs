using Coordination.Contracts.V1;
using Coordination.Persistence;

namespace Coordination.Workers;

/// <summary>When the next call of a failed effect may be made. Pure.</summary>
internal static class RetryDelays
{
    private static readonly TimeSpan First = TimeSpan.FromMilliseconds(200);

    /// <summary>The longest pause by our own choice between two calls that are not the last.</summary>
    public static readonly TimeSpan Cap = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Full jitter, <c>random(0, min(cap, 200 ms * 2^failures))</c> (AWS Architecture Blog, "Exponential Backoff And Jitter", 2015), after what the target has
    /// asked for; the random part stays, or all who were refused together would come back together.
    /// </summary>
    /// <param name="failures">Failed calls so far, 1 or more.</param>
    /// <param name="retryAfter">The target's wish.</param>
    /// <param name="jitter">Random, 0 up to 1.</param>
    /// <param name="plan">The plan's own first pause and cap; null: it has none.</param>
    public static TimeSpan After(int failures, TimeSpan? retryAfter, double jitter, RetryPolicy? plan = null)
    {
        var first = plan?.BaseDelayMs ?? First.TotalMilliseconds;
        var cap = Math.Max(first, plan?.MaxDelayMs ?? Cap.TotalMilliseconds);
        var ceiling = Backoff.After(failures, TimeSpan.FromMilliseconds(first), TimeSpan.FromMilliseconds(cap));
        return (retryAfter ?? TimeSpan.Zero) + TimeSpan.FromMilliseconds(ceiling.TotalMilliseconds * jitter);
    }

    /// <summary>
    /// Before the last call: calls that follow each other within seconds would all meet the same bad minute. Up to half as long again, so that not everybody comes back
    /// at once.
    /// </summary>
    public static TimeSpan BeforeLast(TimeSpan outage, double jitter) => outage * (1 + jitter / 2);
}
