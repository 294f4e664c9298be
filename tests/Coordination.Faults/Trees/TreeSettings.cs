namespace Coordination.Faults.Trees;

/// <summary>How large a run of the suites of trees and of stops is.</summary>
public sealed record TreeSettings
{
    public int Seed { get; init; } = 1;

    /// <summary>Runs that each step calls.</summary>
    public int Calls { get; init; } = 5;

    /// <summary>SIGKILLs at each point of a step's way.</summary>
    public int Kills { get; init; } = 1;

    /// <summary>Processes are also killed where messages come and go, as in every other suite.</summary>
    public bool AtMessages { get; init; }

    /// <summary>How often the work is stopped.</summary>
    public int Stops { get; init; } = 1;

    /// <summary>Trees the feeder keeps open.</summary>
    public int Window { get; init; } = 8;

    /// <summary>How long a tree may take; a stop lasts longer.</summary>
    public TimeSpan Time { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Of the workers' claims, in whole seconds.</summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long it may take until all has ended.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Where the logs go; null: artifacts/fault-reports.</summary>
    public string? Reports { get; init; }

    public static TreeSettings Short => new();

    public static TreeSettings Full =>
        new()
        {
            Kills = 15,
            AtMessages = true,
            MaxWait = TimeSpan.FromMinutes(3),
        };

    /// <summary>Runs of one step that calls nobody, under a lease that outlives a frozen worker.</summary>
    public static TreeSettings ShortStop =>
        new()
        {
            Calls = 0,
            Window = 16,
            Time = TimeSpan.FromSeconds(10),
            Lease = TimeSpan.FromSeconds(20),
        };

    public static TreeSettings FullStop => ShortStop with { Stops = 10, Window = 40 };
}
