namespace Coordination.Workers;

/// <summary>A claim that this worker still owns, as a lease renewal returns it.</summary>
internal readonly record struct RenewedClaim(Guid Id, long Epoch, bool CancelRequested);

/// <summary>The state of a claim when a message about it arrives.</summary>
internal sealed record ClaimState(Guid Id, bool Open, string? Owner, long Epoch, bool Available);

/// <summary>The kinds of claims that wait for a worker.</summary>
internal enum Waiting
{
    /// <summary>Their lease has expired, or they never had one.</summary>
    Free,

    /// <summary>Their lease has expired, and more than one worker was lost while executing them.</summary>
    Suspect,

    /// <summary>They wait for a compatible worker.</summary>
    Aside,
}
