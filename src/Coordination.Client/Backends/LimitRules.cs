namespace Coordination.Client;

/// <summary>What a team has learned from a backend's refusals (HTTP 429).</summary>
internal sealed record LearnedLimit
{
    /// <summary>How many calls may be in flight; null if no limit is known.</summary>
    public int? Value { get; init; }

    /// <summary>Counts the decreases. A call that started before the last one cannot cause another.</summary>
    public long Generation { get; init; }

    /// <summary>The value before the last increase, unless a decrease has followed.</summary>
    public int? Proven { get; init; }

    /// <summary>Increases since the last decrease.</summary>
    public int Increases { get; init; }
    public DateTimeOffset ChangedAt { get; init; }

    /// <summary>The good and the refused calls under the current value.</summary>
    public CallCounts Counts { get; init; }
    public DateTimeOffset RefusedAt { get; init; }
    public DateTimeOffset ServedAt { get; init; }

    /// <summary>Since when the backend has refused calls and served none. Time within a pause does not count.</summary>
    public DateTimeOffset? RefusedSince { get; init; }
    public DateTimeOffset PausedUntil { get; init; }
    public TimeSpan LastPause { get; init; }
}

/// <summary>
/// Learns a concurrency limit by AIMD. A refusal decreases it to nine tenths of the calls that the backend accepted. While calls wait, it increases by 5 %
/// every 10 s. It increases by half every second instead while it may be far too low: at first, after a deep decrease, and after three increases in a row. Pure.
/// </summary>
internal static class LimitRules
{
    public static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(5);

    /// <summary>A limit is forgotten after this time without a refusal.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(10);

    private const int FastAfter = 3;

    /// <param name="limit">The limit so far.</param>
    /// <param name="report">One process's report.</param>
    /// <param name="fleet">The current load of all the team's processes.</param>
    /// <param name="now">The database clock.</param>
    public static LearnedLimit Apply(LearnedLimit limit, BackendReport report, BackendLoad fleet, DateTimeOffset now)
    {
        limit = Observed(Current(limit, now), report, now);
        var isStale = limit.Value is not null && report.Refusals.Generation < limit.Generation;
        var counts = limit.Counts.Plus(new CallCounts(Good: report.Counts.Good, Refused: isStale ? 0 : report.Refusals.Count));
        limit = limit with { Counts = counts.Good > 1_000 ? new CallCounts(Good: counts.Good / 2, Refused: counts.Refused / 2) : counts };
        if (report.Refusals.Count == 0)
        {
            return Increased(limit, fleet, now);
        }

        if (isStale)
        {
            // The last estimate counted calls whose refusal was still under way.
            return limit is { Proven: null, Increases: >= FastAfter, Value: { } value }
                ? limit with
                {
                    Value = Math.Clamp(fleet.Accepted, 1, value),
                    ChangedAt = now,
                }
                : limit;
        }

        return limit.Value is null || report.Pause > TimeSpan.Zero || (counts.Refused >= 3 && !IsNoise(counts))
            ? Decreased(limit, fleet.Accepted, report.IsServed, now)
            : Increased(limit, fleet, now);
    }

    /// <summary>Returns the limit without what has expired.</summary>
    public static LearnedLimit Current(LearnedLimit limit, DateTimeOffset now) =>
        now - limit.RefusedAt < Memory ? limit : limit with { Value = null, Proven = null, RefusedSince = null, Counts = default };

    /// <summary>Some providers refuse a few calls at any load. A limit that followed those would fall without end.</summary>
    private static bool IsNoise(CallCounts counts) => counts.Refused * 50 <= counts.Good;

    private static LearnedLimit Observed(LearnedLimit limit, BackendReport report, DateTimeOffset now)
    {
        var pause = report.Pause < MaxPause ? report.Pause : MaxPause;
        if (pause > TimeSpan.Zero && now + pause > limit.PausedUntil)
        {
            limit = limit with { PausedUntil = now + pause, LastPause = pause };
        }

        if (report.Counts.Refused > 0)
        {
            limit = limit with { RefusedAt = now, RefusedSince = Later(limit.RefusedSince ?? now, limit.PausedUntil) };
        }

        return report.IsServed ? limit with { ServedAt = now, RefusedSince = null } : limit;
    }

    private static LearnedLimit Decreased(LearnedLimit limit, int accepted, bool isServed, DateTimeOffset now)
    {
        var value = Math.Max(Math.Min(accepted, limit.Value ?? accepted) * 9 / 10, limit.Proven ?? 1);
        var isUncertain = limit.Value is not { } before || 2 * value < before || (accepted == 0 && !isServed);
        return limit with
        {
            Value = value,
            Generation = limit.Generation + 1,
            Proven = null,
            Increases = isUncertain ? FastAfter : 0,
            ChangedAt = now,
            Counts = default,
        };
    }

    private static LearnedLimit Increased(LearnedLimit limit, BackendLoad fleet, DateTimeOffset now)
    {
        if (limit.Value is not { } value || fleet.Waiting == 0 || fleet.InFlight < Math.Max(1, value * 4 / 5))
        {
            return limit;
        }

        // An increase that fails may cost the whole fleet another pause.
        var isFast = limit.Increases >= FastAfter;
        var interval = TimeSpan.FromSeconds(isFast ? 1 : Math.Clamp(10 * limit.LastPause.TotalSeconds, 10, 120));
        var since = Later(IsNoise(limit.Counts) ? limit.ChangedAt : Later(limit.ChangedAt, limit.RefusedAt), limit.PausedUntil);
        return now - since < interval
            ? limit
            : limit with
            {
                Value = Math.Min(value + Math.Max(1, value / (isFast ? 2 : 20)), BackendSettings.MaxConcurrency),
                Proven = value,
                Increases = Math.Min(limit.Increases + 1, FastAfter),
                ChangedAt = now,
                Counts = default,
            };
    }

    private static DateTimeOffset Later(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;
}
