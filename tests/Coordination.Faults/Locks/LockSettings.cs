namespace Coordination.Faults.Locks;

/// <summary>The size of a run of the lock suite.</summary>
public sealed record LockSettings
{
    public int Seed { get; init; } = 1;

    /// <summary>Rounds of faults follow each other until this has passed. There is at least one.</summary>
    public TimeSpan Duration { get; init; }

    /// <summary>Without them the plans name no locks, and the suite must fail.</summary>
    public bool HasLocks { get; init; } = true;

    public static LockSettings Short => new();

    public static LockSettings Full => new() { Duration = TimeSpan.FromMinutes(3) };
}
