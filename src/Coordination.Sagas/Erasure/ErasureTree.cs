namespace Coordination.Sagas.Erasure;

/// <summary>The runs and ballots that are erased together, because they have copied each other's content.</summary>
internal sealed record ErasureTree
{
    /// <summary>The original run at the top of the tree, or a ballot that no run has opened.</summary>
    public required Guid RootId { get; init; }

    /// <summary>Null if the database has nothing under the id.</summary>
    public string? Tenant { get; init; }

    /// <summary>The runs that are not erased yet, with joined and rejected submissions. Retention may have deleted a run and left its journal.</summary>
    public IReadOnlyList<Guid> Runs { get; init; } = [];

    /// <summary>The ballots that are not erased yet.</summary>
    public IReadOnlyList<Guid> Ballots { get; init; } = [];

    /// <summary>The detached runs that the tree has submitted, and that stay as they are.</summary>
    public IReadOnlyList<Guid> Detached { get; init; } = [];

    /// <summary>Why the tree cannot be erased now, with the remedy.</summary>
    public string? Refusal { get; init; }

    /// <summary>Whether the refusal is only about messages that were written a moment ago, and are probably being delivered.</summary>
    public bool IsSettling { get; init; }

    /// <summary>Whether the refusal is about a run or ballot that has not ended.</summary>
    public bool IsUnfinished { get; init; }

    /// <summary>When the last of the runs and ballots ended.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>What verification found wrong with journals and ballots before they were erased.</summary>
    public IReadOnlyList<string> Faults { get; init; } = [];

    public IReadOnlyList<Guid> Ids => [.. Runs, .. Ballots];

    public bool IsAlreadyErased => Tenant is not null && Runs.Count + Ballots.Count == 0;
}
