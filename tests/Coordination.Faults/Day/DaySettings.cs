namespace Coordination.Faults.Day;

/// <summary>How long a common day is.</summary>
public sealed record DaySettings
{
    public int Seed { get; init; } = 1;

    /// <summary>How long each thing lasts that happens to the fleet. Longer than all time-outs of a step together.</summary>
    public TimeSpan Each { get; init; } = TimeSpan.FromSeconds(12);

    /// <summary>Runs the feeder keeps open.</summary>
    public int Window { get; init; } = 60;

    /// <summary>How long it may take until all is done after the last of them.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromMinutes(3);

    /// <summary>Where the logs go; null: artifacts/fault-reports.</summary>
    public string? Reports { get; init; }

    public static DaySettings Short => new();

    public static DaySettings Full =>
        new()
        {
            Each = TimeSpan.FromMinutes(2),
            Window = 400,
            MaxWait = TimeSpan.FromMinutes(15),
        };
}
