using Coordination.Testing;

namespace Coordination.Faults.Matrix;

/// <summary>How large a run of the crash matrix is. A course of events is reproduced by seed and commit, as far as processes can be.</summary>
public sealed record MatrixSettings
{
    public const string OriginalDefaults = "0.5";

    public int Seed { get; init; } = 1;

    /// <summary>SIGKILLs at each crash point, and at random moments.</summary>
    public int Kills { get; init; } = 2;

    /// <summary>Workers frozen for longer than their lease, when all points are chosen.</summary>
    public int Zombies { get; init; } = 2;

    /// <summary>Only these crash points; empty: all.</summary>
    public IReadOnlyList<string> Points { get; init; } = [];

    /// <summary>Only this failpoint of the chosen crash points; null: all of theirs.</summary>
    public string? Failpoint { get; init; }

    /// <summary>A mistake of the product's <c>PlantedBugs</c> that the run must find; null: none.</summary>
    public string? Bug { get; init; }

    /// <summary>The node program of an earlier version, as which the fleet begins (<see cref="Versions.Upgrade"/>); null: all is today's.</summary>
    public string? Earlier { get; init; }

    /// <summary>The defaults of today's processes. Unless set, the newest, except in a fleet that is being upgraded, as the manual advises.</summary>
    public string Defaults
    {
        get => field ?? (Earlier is null ? TestDefaults.Newest : OriginalDefaults);
        init;
    }

    /// <summary>Whether the upgraded worker is the one that also hosts runs, so that no earlier host meets a step of a current worker.</summary>
    public bool UpgradesAllHosts { get; init; }

    /// <summary>Runs that have ended before healing, at least: few kills alone would find too few.</summary>
    public int Runs { get; init; } = 70;

    /// <summary>Runs the feeder keeps open.</summary>
    public int Window { get; init; } = 12;

    /// <summary>Of the workers' claims, in whole seconds.</summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How much later than its lease's end a claim may be taken over (WAL-04); null: only reported, for machines that do other things.</summary>
    public TimeSpan? ResumesWithin { get; init; }

    /// <summary>How long a process may take to reach its crash point.</summary>
    public TimeSpan Reach { get; init; } = Crashes.DefaultReach;

    /// <summary>How long each phase after the kills may take.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromMinutes(3);

    /// <summary>Where the report goes; null: artifacts/fault-reports.</summary>
    public string? Reports { get; init; }

    public static MatrixSettings Short => new();

    /// <summary>Where a planted bug shows, within a few minutes.</summary>
    public static MatrixSettings Finding(string bug) =>
        new()
        {
            Bug = bug,
            Kills = bug switch
            {
                // A zombie does harm only with some classes of effect, and chance decides in which it is frozen.
                "no-fence" => 10,
                // Many of a host's commits belong to no acknowledged message.
                "ack-before-commit" => 14,
                _ => 5,
            },
            // The bug acknowledges after the handler has run, so a kill at the inbox insert loses nothing.
            Failpoint = bug == "ack-before-commit" ? "W5" : null,
            Runs = 40,
            // Lost runs fill the feeder's window, and an idle host reaches no further point.
            Reach = bug == "ack-before-commit" ? TimeSpan.FromSeconds(20) : Crashes.DefaultReach,
            // It may well come to no rest.
            MaxWait = TimeSpan.FromSeconds(20),
            Points = bug switch
            {
                "ack-before-commit" => ["C2"],
                "outcome-before-call" => ["C6"],
                "no-fence" => [CrashPoint.Zombie],
                "key-with-attempt" => ["C9"],
                _ => throw new ArgumentOutOfRangeException(nameof(bug), bug, "There is no such bug."),
            },
        };

    /// <summary>What WAL-13 asks for.</summary>
    public static MatrixSettings Full =>
        new()
        {
            Kills = 100,
            Runs = 120,
            Zombies = 20,
            // Once the worker that also hosts runs is no longer killed, it executes most steps itself, and the other gets few compensations.
            Reach = TimeSpan.FromMinutes(5),
            ResumesWithin = TimeSpan.FromSeconds(5),
        };
}
