namespace Coordination.Faults.Backends;

/// <summary>The size and the thresholds of a run of the quota suite. Those of the short form leave room for a busy machine.</summary>
public sealed record QuotaSettings
{
    public int Steps { get; init; } = 48;

    /// <summary>The model calls of each step.</summary>
    public int Calls { get; init; } = 4;

    /// <summary>How many calls the provider serves at a time.</summary>
    public int Limit { get; init; } = 10;

    public TimeSpan Latency { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The time after the first call from which the thresholds apply.</summary>
    public TimeSpan Learning { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>The least part of the quota that must be used.</summary>
    public double MinUse { get; init; } = 0.4;

    /// <summary>The part of the calls that are refused must be below this.</summary>
    public double MaxRefused { get; init; } = 0.25;

    /// <summary>How long the work may take.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromSeconds(90);

    /// <summary>The release whose workers carry the load, with no thresholds; null for today's.</summary>
    public string? Release { get; init; }

    public static QuotaSettings Short => new();

    public static QuotaSettings Full =>
        new()
        {
            Steps = 512,
            Calls = 8,
            Limit = 20,
            Learning = TimeSpan.FromSeconds(20),
            MinUse = 0.85,
            MaxRefused = 0.05,
            MaxWait = TimeSpan.FromMinutes(6),
        };
}
