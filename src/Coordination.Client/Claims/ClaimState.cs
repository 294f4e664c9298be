namespace Coordination.Client;

/// <summary>The process that takes claims, and how long each lease lasts.</summary>
internal sealed record ClaimOwner(string Name, TimeSpan LeaseTtl);

/// <summary>An agent type in this process, with the versions whose steps it can execute.</summary>
internal interface IClaimTaker
{
    string Type { get; }
    IEnumerable<string> Contracts { get; }
    IEnumerable<string> Definitions { get; }
}

/// <summary>A claim that this worker still owns, as a lease renewal returns it.</summary>
internal readonly record struct RenewedClaim(Guid Id, long Epoch, bool CancelRequested);

/// <summary>The state of a claim when a message about it arrives.</summary>
internal sealed record ClaimState(Guid Id, bool Open, string? Owner, long Epoch, bool Available);

/// <summary>The kinds of claims that wait for a worker.</summary>
internal enum Waiting
{
    /// <summary>Their lease has expired, or they never had one.</summary>
    Free,

    /// <summary>Those of the <see cref="Free"/> claims whose lease has expired. They are in no lane, so a pick reaches them only as the oldest.</summary>
    Abandoned,

    /// <summary>Their lease has expired, and more than one worker was lost while executing them.</summary>
    Suspect,

    /// <summary>They wait for a compatible worker.</summary>
    Incompatible,
}
