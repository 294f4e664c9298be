using System.Globalization;
using System.Net.Http.Headers;

namespace Coordination.Workers;

/// <summary>Tracks the <c>Retry-After</c> delays that an attempt's targets request, including for calls that the agent's own code makes.</summary>
internal sealed class RetryAfterHints
{
    private static readonly AsyncLocal<RetryAfterHints?> Ambient = new();

    // OpenAI and Azure send these, which are more precise than the standard header's whole seconds.
    private static readonly string[] InMilliseconds = ["retry-after-ms", "x-ms-retry-after-ms"];
    private readonly Lock gate = new();
    private (TimeSpan Hint, long ObservedAt)? last;

    /// <summary>Starts tracking for the current attempt.</summary>
    public static void Begin()
    {
        Ambient.Value = new RetryAfterHints();
    }

    /// <summary>The remainder of the most recently requested delay; null if there is none.</summary>
    public static TimeSpan? Left
    {
        get
        {
            if (Ambient.Value is not { } mine)
            {
                return null;
            }

            lock (mine.gate)
            {
                return
                    mine.last is { } observed
                    && observed.Hint - TimeProvider.System.GetElapsedTime(observed.ObservedAt) is { Ticks: > 0 } left
                    ? left
                    : null;
            }
        }
    }

    /// <summary>Clears the delay after a successful response in this async flow, because the agent has moved on from the refused call.</summary>
    public static void Forget()
    {
        if (Ambient.Value is { } mine)
        {
            lock (mine.gate)
            {
                mine.last = null;
            }
        }
    }

    /// <summary>Records the delay in an error response in this async flow.</summary>
    public static void Observe(HttpResponseHeaders headers)
    {
        if (Of(headers) is not { } hint)
        {
            return;
        }

        EffectScope.Current?.Observe(hint);
        if (Ambient.Value is { } mine)
        {
            lock (mine.gate)
            {
                mine.last = (hint, TimeProvider.System.GetTimestamp());
            }
        }
    }

    /// <summary>Reads the delay that a response requests, capped at one day.</summary>
    public static TimeSpan? Of(HttpResponseHeaders headers)
    {
        var hint =
            headers.RetryAfter?.Delta is { } delta ? delta
            : headers.RetryAfter?.Date is { } date ? date - TimeProvider.System.GetUtcNow()
            : (TimeSpan?)null;
        foreach (var name in InMilliseconds)
        {
            if (
                headers.TryGetValues(name, out var values)
                && double.TryParse(values.First(), NumberStyles.Float, CultureInfo.InvariantCulture, out var wait)
            )
            {
                hint = TimeSpan.FromMilliseconds(Math.Clamp(wait, 0, TimeSpan.FromDays(1).TotalMilliseconds));
            }
        }

        return hint is { } some ? TimeSpan.FromTicks(Math.Clamp(some.Ticks, 0, TimeSpan.TicksPerDay)) : null;
    }

    /// <summary>Removes the delay headers, so that an SDK does not sleep inside the effect's call.</summary>
    public static void Remove(HttpResponseHeaders headers)
    {
        headers.RetryAfter = null;
        foreach (var name in InMilliseconds)
        {
            headers.Remove(name);
        }
    }
}
