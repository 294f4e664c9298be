namespace Coordination.Operations;

/// <summary>One name of a request for locks.</summary>
/// <param name="RunId">The run that asked.</param>
/// <param name="StepId">Null for a lock of the whole run.</param>
/// <param name="Compensating">Whether the step's compensation asked.</param>
/// <param name="AgentType">Null for a lock of the whole run.</param>
/// <param name="State"><c>waiting</c>, <c>held</c>, <c>inherited</c> by a child run of the holder, or <c>closed</c> for the lock delay.</param>
/// <param name="Nested">Whether the request is below another holder of the name.</param>
/// <param name="Since">The time of the grant, or of the request while it waits.</param>
/// <param name="ClosedUntil">The end of the lock delay.</param>
/// <param name="ReleasedBy">The operator who has asked for the release.</param>
internal sealed record LockRequest(
    Guid RunId,
    string? StepId,
    bool Compensating,
    string? AgentType,
    string State,
    bool Nested,
    DateTimeOffset Since,
    DateTimeOffset? ClosedUntil,
    string? ReleasedBy
)
{
    public const string Held = "held";
    public const string Closed = "closed";
}

/// <summary>A name that is held or waited for.</summary>
/// <param name="Tenant">Its tenant.</param>
/// <param name="Name">The name.</param>
/// <param name="Holders">The outermost first.</param>
/// <param name="Waiting">The number of requests that wait.</param>
/// <param name="WaitingSince">When the oldest of them was made.</param>
internal sealed record LockView(string Tenant, string Name, IReadOnlyList<LockRequest> Holders, long Waiting, DateTimeOffset? WaitingSince);

/// <summary>Locks by tenant and name.</summary>
internal sealed record LockPage(IReadOnlyList<LockView> Rows, string? Next);

/// <summary>A lock with a page of its waiters, in the order of their queue.</summary>
internal sealed record LockDetail(LockView Lock, IReadOnlyList<LockRequest> Rows, string? Next);

/// <summary>One name that a run waits for.</summary>
/// <param name="Tenant">The lock's tenant.</param>
/// <param name="Name">The lock's name.</param>
/// <param name="StepId">The step that waits; null if the whole run does.</param>
/// <param name="Since">When it asked.</param>
/// <param name="Holder">The request that blocks it, if any.</param>
/// <param name="Ahead">The number of earlier waiters.</param>
internal sealed record LockWait(string Tenant, string Name, string? StepId, DateTimeOffset Since, LockRequest? Holder, long Ahead);

/// <summary>The names that a run waits for. A free name is listed only if nothing else blocks its request.</summary>
internal sealed record LockWaitList(IReadOnlyList<LockWait> Rows);

/// <summary>The runs that were told to release a lock: its holder and those below it.</summary>
internal sealed record LockReleased(IReadOnlyList<Guid> Runs);
