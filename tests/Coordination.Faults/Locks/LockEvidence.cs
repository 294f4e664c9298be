namespace Coordination.Faults.Locks;

/// <summary>What locks are judged by. Each log is in the order of its events.</summary>
public sealed record LockEvidence
{
    public required IReadOnlyList<Access> Accesses { get; init; }
    public required IReadOnlyList<HoldChange> Holds { get; init; }
    public required IReadOnlyList<RecordWrite> Records { get; init; }
    public required IReadOnlyList<LockedRun> Runs { get; init; }

    /// <summary>What should be gone when all runs have ended.</summary>
    public IReadOnlyList<string> Left { get; init; } = [];
}

/// <summary>A call of the target.</summary>
/// <param name="Token">Null from a worker that knows no tokens.</param>
/// <param name="Written">Null for a read.</param>
/// <param name="Execution">Each start of the agent has its own.</param>
public sealed record Access(string Name, long? Token, long? Written, Guid RunId, string StepId, Guid Execution, bool IsAccepted = true);

/// <summary>A grant or a release in the product's table.</summary>
public sealed record HoldChange(string Name, Guid RunId, bool IsHeld);

/// <summary>A version of a shared record that counts.</summary>
public sealed record RecordWrite(string Name, long Value, Guid RunId);

/// <param name="Kind">The name of its plan.</param>
public sealed record LockedRun(Guid RunId, string Kind, string Status);
