namespace Coordination.Faults.Backends;

/// <summary>The size of a run of the outage suite.</summary>
public sealed record OutageSettings
{
    /// <summary>The slots of each worker.</summary>
    public int Slots { get; init; } = 3;

    /// <summary>The steps of the pause's load, and of the outage's.</summary>
    public int Steps { get; init; } = 9;

    /// <summary>The model calls of each step.</summary>
    public int Calls { get; init; } = 3;

    public TimeSpan Latency { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long an error takes. A step that fails twice before the breaker opens waits a minute, which slow errors spare the short form.</summary>
    public TimeSpan ErrorLatency { get; init; } = TimeSpan.FromMilliseconds(1_500);

    public TimeSpan RetryAfter { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The outage lasts this long, and at least until the restarts are over.</summary>
    public TimeSpan Outage { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The workers are killed during the first probe. This kills them again after the next probe has failed.</summary>
    public bool RestartsTwice { get; init; }

    /// <summary>How long each wait may take.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromMinutes(3);

    public static OutageSettings Short => new();

    public static OutageSettings Full =>
        new()
        {
            Slots = 20,
            Steps = 120,
            Calls = 8,
            ErrorLatency = TimeSpan.FromMilliseconds(50),
            RetryAfter = TimeSpan.FromSeconds(10),
            Outage = TimeSpan.FromSeconds(45),
            RestartsTwice = true,
        };
}
