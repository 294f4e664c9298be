namespace Coordination.Client;

/// <summary>The kinds of journal records.</summary>
internal static class JournalKind
{
    /// <summary>A call is about to be made.</summary>
    public const string Intent = "intent";

    /// <summary>How a call ended.</summary>
    public const string Outcome = "outcome";

    /// <summary>A value that the agent took from its context (time, id, random number), or a refusal or acceptance that it received.</summary>
    public const string Decision = "decision";

    /// <summary>The manual resolution of an effect in doubt.</summary>
    public const string Signal = "signal";

    /// <summary>The tool of the decisions that hold the history of a step.</summary>
    public const string HistoryTool = "history";

    /// <summary>The tool of a decision that reports a difference with which a replay went on.</summary>
    public const string DivergenceTool = "divergence";

    /// <summary>The tool of a decision which says that the step has acted after it caught a failure.</summary>
    public const string FallbackTool = "fallback";

    /// <summary>The tool of a decision whose result is the user's message of a turn, as the agent had worded it before an act.</summary>
    public const string TurnMessageTool = "turn-message";

    /// <summary>The tool of a decision with an excerpt of the arguments of a turn's submission, ballot or message, under the hash that its request has.</summary>
    public const string TurnCommandTool = "turn-command";

    /// <summary>The tool of a decision that describes an ended child run of a turn, which the turn's messages may not show.</summary>
    public const string TurnChildTool = "turn-child";

    /// <summary>The tool of a decision that a compensation's child run has started or has failed.</summary>
    public const string ReversingChildTool = "reversing-child";

    /// <summary>The tool of a decision that reports what strict checks would have refused.</summary>
    public const string WarningTool = "warning";

    /// <summary>The tool of a decision that reports a call which no trusted fact has permitted.</summary>
    public const string StoppedCallTool = "stopped-call";

    /// <summary>Says that the step's clean-up is the undoing of its effects, which a pivot prevents.</summary>
    public const string UndoesTool = "undoes";

    /// <summary>The tool of a decision that says that the step has a clean-up. Its detail is the agent's contract.</summary>
    public const string CleanUpTool = "clean-up";

    /// <summary>The tool of a clean-up's decision that says how many records of the step's journal it has read.</summary>
    public const string CleanUpInputTool = "clean-up-input";
}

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
