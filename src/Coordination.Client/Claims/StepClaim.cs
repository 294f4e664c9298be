using Coordination.Contracts;

namespace Coordination.Client;

/// <summary>This process's right to execute an attempt, until the lease expires or a later epoch begins.</summary>
internal sealed record StepClaim
{
    public required Guid Id { get; init; }

    /// <summary>Incremented by every takeover. Every write of the attempt carries it as a fencing token.</summary>
    public required long Epoch { get; init; }

    public required StepCommand Command { get; init; }

    /// <summary>The command's envelope.</summary>
    public required Envelope Envelope { get; init; }

    public Lane Lane => Lane.Of(Command, Envelope.Tenant);

    /// <summary>How many workers were lost while they held the claim.</summary>
    public int Crashes { get; init; }

    /// <summary>How long the attempt has worked up to its last suspension.</summary>
    public TimeSpan Worked { get; init; }

    /// <summary>The attempt may have crashed its owners, so no other suspect runs beside it.</summary>
    public bool Alone { get; init; }

    /// <summary>Cancellation was requested before this process took the attempt over.</summary>
    public bool CancelRequested { get; init; }

    /// <summary>The owner of the agent type; null if none is declared.</summary>
    public string? AgentOwner { get; init; }

    /// <summary>The stop scopes that pause all of the attempt's calls. A vote belongs to the run that waits for the ballot.</summary>
    public string Scopes =>
        StopScopes.Of(Envelope.Tenant, [Command.AgentType], Envelope.RunId ?? Command.RunId, Envelope.TransactionId)
        + (AgentOwner is null ? "" : StopScopes.Lines([StopScopes.Owner(AgentOwner)]));

    /// <summary>The scopes of the stops that have paused the attempt before, in their stored form.</summary>
    public string PausedScopes { get; init; } = "";

    /// <summary>The run's current deadline, if it was looked up. The command carries the deadline from when it was sent.</summary>
    public DateTimeOffset? RunDeadline { get; init; }

    /// <summary>How often the step had been woken when it was claimed.</summary>
    public int Wakes { get; init; }

    /// <summary>When the suspended attempt became due, or would have; null if this claim does not resume one.</summary>
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>The database found no journal of the step when it inserted this claim, and no earlier attempt exists that could still append to it.</summary>
    public bool HasNoJournal { get; init; }

    /// <summary>The database clock when it was claimed.</summary>
    public required DateTimeOffset ClaimedAt { get; init; }

    /// <summary>Monotonic time just before the claim was requested. The lease cannot have started earlier.</summary>
    public required long AskedAt { get; init; }
}
