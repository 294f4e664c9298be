namespace Coordination.Operations;

/// <summary>The options of one erasure.</summary>
public sealed record ErasureOptions
{
    /// <summary>Reports what would be erased, and changes nothing.</summary>
    public bool DryRun { get; init; }

    /// <summary>Also erases the detached runs that the runs have submitted.</summary>
    public bool IncludeDetached { get; init; }

    /// <summary>Also erases the shared records that the runs have written, with the versions of other writers.</summary>
    public bool IncludeRecords { get; init; }

    /// <summary>Also erases runs that still owe a compensation or a clean-up, which they can then never make.</summary>
    public bool Force { get; init; }

    /// <summary>Limits the erasure to one tenant. Null means every tenant for runs, and the default tenant for a record.</summary>
    public string? Tenant { get; init; }

    /// <summary>Up to 500 characters for the audit log, which keeps them forever. Give a ticket's number, not a person's name.</summary>
    public string? Reason { get; init; }

    /// <summary>The actor in the audit log. Null means the name of this program.</summary>
    public string? By { get; init; }
}
