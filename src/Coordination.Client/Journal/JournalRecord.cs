namespace Coordination.Client;

/// <summary>One record of a run's journal. It is immutable, is kept for the retention period, and is hash-chained to its predecessor.</summary>
internal sealed record JournalRecord
{
    public required Guid RunId { get; init; }

    /// <summary>From 1, without gaps within the run; given by the database.</summary>
    public long Seq { get; init; }

    /// <summary>One of <see cref="JournalKind"/>.</summary>
    public required string Kind { get; init; }
    public required string StepId { get; init; }

    /// <summary>Whether the record belongs to the step's compensation.</summary>
    public bool Compensating { get; init; }
    public required int Attempt { get; init; }

    /// <summary>The epoch of the claim under which it was written.</summary>
    public required long Epoch { get; init; }
    public required string Worker { get; init; }

    /// <summary>The database clock as the worker knew it, in whole microseconds.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>The definition of the agent that wrote it.</summary>
    public string? Definition { get; init; }

    /// <summary>For example <c>refund@1</c>; for a decision its kind.</summary>
    public string? Tool { get; init; }

    /// <summary>One of <see cref="EffectClass"/>, in lower case.</summary>
    public string? Class { get; init; }
    public string? Key { get; init; }
    public string? ArgsHash { get; init; }

    /// <summary>Canonical JSON; absent when it is large.</summary>
    public byte[]? Args { get; init; }

    /// <summary>One of <see cref="EffectStatus"/>, in lower case.</summary>
    public string? Status { get; init; }

    /// <summary>The result as JSON, or the reference to a large result. An intent may carry entries of the history here.</summary>
    public byte[]? Result { get; init; }

    /// <summary>The parsed reference to a large result. It is not a column.</summary>
    public BodyReference? Elsewhere { get; init; }

    /// <summary>One of the contracts' reason codes.</summary>
    public string? Code { get; init; }
    public string? Detail { get; init; }

    /// <summary>No call before this moment (<c>Retry-After</c>).</summary>
    public DateTimeOffset? RetryAt { get; init; }
    public string? Model { get; init; }
    public long? InputTokens { get; init; }
    public long? OutputTokens { get; init; }
    public long? CostMicroUsd { get; init; }
    public long? DurationMs { get; init; }
    public string? TraceId { get; init; }
    public byte[] Hash { get; init; } = [];

    /// <summary>For an intent: the stop scopes of this call in addition to those of its step. It is not stored.</summary>
    public string CallScopes { get; init; } = "";

    /// <summary>The message that the record's commit marks as read. It is not stored.</summary>
    public MessageTake? Takes { get; init; }
}
