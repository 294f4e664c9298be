using System.ComponentModel;

namespace Coordination.Workers;

/// <summary>A claim on one attempt of a step or of its compensation.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StepClaimRecord
{
    public Guid Id { get; set; }
    public Guid RunId { get; set; }
    public required string StepId { get; set; }
    public int Attempt { get; set; }
    public bool Compensating { get; set; }
    public required string AgentType { get; set; }
    public required string Tenant { get; set; }

    /// <summary><c>open</c> or <c>done</c>.</summary>
    public required string State { get; set; }

    /// <summary>The process that owns the claim; null if it has no owner.</summary>
    public string? Owner { get; set; }

    /// <summary>Incremented by every takeover.</summary>
    public long Epoch { get; set; }

    /// <summary>How many owners were lost while they held the claim.</summary>
    public int Crashes { get; set; }

    /// <summary>For an open claim, when any worker may take it over. For a closed claim, when it was closed.</summary>
    public DateTimeOffset ExpiresAt { get; set; }
    public bool CancelRequested { get; set; }

    /// <summary>Counts wake-ups: events that the step may have been waiting for.</summary>
    public int Wakes { get; set; }

    /// <summary>Whether a stop has suspended the step.</summary>
    public bool Held { get; set; }

    /// <summary>The scopes of the stops that have paused the step, each enclosed in line breaks.</summary>
    public string? HeldPlaces { get; set; }

    /// <summary>The contract that a worker must support, if the step waits for a compatible worker.</summary>
    public string? NeedsContract { get; set; }

    /// <summary>The definition that started the step, if the step waits for a compatible worker.</summary>
    public string? NeedsDefinition { get; set; }

    /// <summary>The command, as JSON.</summary>
    public required byte[] Message { get; set; }

    /// <summary>The command's envelope, as JSON.</summary>
    public required string Envelope { get; set; }
    public DateTimeOffset CreatedAt { get; set; }
    public DateTimeOffset ClaimedAt { get; set; }
}

/// <summary>The stored form of a journal record.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EffectJournalRow
{
    public Guid RunId { get; set; }
    public long Seq { get; set; }
    public required string Kind { get; set; }
    public required string StepId { get; set; }
    public bool Compensating { get; set; }
    public int Attempt { get; set; }
    public long Epoch { get; set; }
    public required string Worker { get; set; }
    public DateTimeOffset At { get; set; }
    public string? Definition { get; set; }
    public string? Tool { get; set; }
    public string? Class { get; set; }
    public string? EffectKey { get; set; }
    public string? ArgsHash { get; set; }
    public byte[]? Args { get; set; }
    public string? Status { get; set; }
    public byte[]? Result { get; set; }
    public string? Code { get; set; }
    public string? Detail { get; set; }
    public DateTimeOffset? RetryAt { get; set; }
    public string? Model { get; set; }
    public long? InputTokens { get; set; }
    public long? OutputTokens { get; set; }
    public long? CostMicroUsd { get; set; }
    public long? DurationMs { get; set; }
    public string? TraceId { get; set; }
    public required byte[] Hash { get; set; }
}

/// <summary>An effect. There is one row per key, so that it cannot be executed twice.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EffectRow
{
    public required string Tenant { get; set; }
    public required string EffectKey { get; set; }
    public Guid RunId { get; set; }
    public required string StepId { get; set; }
    public bool Compensating { get; set; }
    public required string Tool { get; set; }
    public required string Class { get; set; }

    /// <summary>The scope's values for a person to read.</summary>
    public required string Scope { get; set; }
    public required string ArgsHash { get; set; }
    public required string Status { get; set; }

    /// <summary>Calls that may have reached the target.</summary>
    public int Calls { get; set; }

    /// <summary>Incremented by every change.</summary>
    public int Version { get; set; }
    public DateTimeOffset CreatedAt { get; set; }
    public DateTimeOffset ChangedAt { get; set; }
}

/// <summary>A step's reservation of a business effect, which deduplicates it across steps and runs.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EffectGuardRow
{
    public required string Tenant { get; set; }
    public required string Guard { get; set; }
    public required string EffectKey { get; set; }
    public required string Tool { get; set; }
    public Guid RunId { get; set; }
    public required string StepId { get; set; }
    public DateTimeOffset HeldUntil { get; set; }
}

/// <summary>Records the one effect that consumed a decision.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DecisionUseRow
{
    public Guid BallotId { get; set; }
    public required string EffectKey { get; set; }
    public Guid RunId { get; set; }
    public required string StepId { get; set; }
    public DateTimeOffset UsedAt { get; set; }
}

/// <summary>First attempts and retries of one backend in ten seconds, counted by one worker.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RetryBudgetRow
{
    public required string Backend { get; set; }

    /// <summary>Unix time in seconds divided by ten. The row with 0 and no worker is the backend's lock.</summary>
    public long Slot { get; set; }
    public required string Worker { get; set; }
    public long Firsts { get; set; }
    public long Retries { get; set; }
}
