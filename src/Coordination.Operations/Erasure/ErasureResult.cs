namespace Coordination.Operations;

/// <summary>What an erasure has done, or what it would do in a dry run. The counts leave out what was already erased.</summary>
public sealed class ErasureResult
{
    internal ErasureResult() { }

    /// <summary>The operation in the audit log; null for a dry run, or if nothing matched.</summary>
    public Guid? OperationId { get; internal set; }

    /// <summary>The number of runs, including child runs and reruns.</summary>
    public int Runs { get; internal set; }

    /// <summary>The number of ballots.</summary>
    public int Ballots { get; internal set; }

    /// <summary>The number of shared records.</summary>
    public int Records { get; internal set; }

    /// <summary>The cause and the remedy for each tree or record that cannot be erased now. It stays unchanged.</summary>
    public IReadOnlyList<string> Refusals { get; internal set; } = [];

    /// <summary>What verification found wrong with journals and ballots. They are erased anyway, and the verdict is kept.</summary>
    public IReadOnlyList<string> Faults { get; internal set; } = [];

    /// <summary>The detached runs that keep their content without <see cref="ErasureOptions.IncludeDetached"/>.</summary>
    public IReadOnlyList<Guid> KeptDetachedRuns { get; internal set; } = [];

    /// <summary>The names of the written records that keep their values without <see cref="ErasureOptions.IncludeRecords"/>.</summary>
    public IReadOnlyList<string> KeptRecords { get; internal set; } = [];

    /// <summary>The ids of an applied list that this database does not have.</summary>
    public IReadOnlyList<Guid> Unknown { get; internal set; } = [];

    /// <summary>Whether nothing was refused.</summary>
    public bool IsComplete => Refusals.Count == 0;

    internal bool IsEmpty => Runs + Ballots + Records == 0;

    internal string Counts =>
        new[] { (Count: Runs, Noun: "run"), (Count: Ballots, Noun: "ballot"), (Count: Records, Noun: "record") }
            .Where(part => part.Count > 0)
            .Select(part => $"{part.Count} {part.Noun}{(part.Count == 1 ? "" : "s")}")
            .ToArray() switch
        {
            [] => "nothing",
            [var only] => only,
            [.. var first, var last] => $"{string.Join(", ", first)} and {last}",
        };
}
