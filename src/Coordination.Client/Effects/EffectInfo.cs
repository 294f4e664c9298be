namespace Coordination.Workers;

/// <summary>The current state of an effect: the tool, the number of calls and the outcome.</summary>
public sealed record EffectInfo
{
    public required string Key { get; init; }
    public required Guid RunId { get; init; }
    public required string StepId { get; init; }

    /// <summary>Whether the effect belongs to the step's compensation.</summary>
    public required bool Compensating { get; init; }

    /// <summary>The tool and its version, for example <c>refund@1</c>.</summary>
    public required string Tool { get; init; }

    /// <summary>One of <see cref="EffectClass"/>, in lower case.</summary>
    public required string Class { get; init; }

    /// <summary>Identifies the effect for human readers.</summary>
    public required string Scope { get; init; }

    /// <summary>
    /// <c>open</c> (a call is in flight or was interrupted), <c>succeeded</c>, <c>failed</c> (not done), <c>retryable</c> (not done yet), <c>unknown</c> (possibly done),
    /// <c>accepted</c> (by the target), <c>indoubt</c> (awaits manual resolution), <c>notdone</c>, <c>givenup</c> (by a person, possibly done).
    /// </summary>
    public required string Status { get; init; }

    /// <summary>The status as reports show it: <c>done</c>, <c>not done</c> or <c>in doubt</c>. Effects that were never called are not listed.</summary>
    public string Summary =>
        Status switch
        {
            "succeeded" => "done",
            "failed" or "retryable" or "notdone" => "not done",
            _ => "in doubt",
        };

    /// <summary>Calls that may have reached the target.</summary>
    public required int Calls { get; init; }
    public required DateTimeOffset CreatedAt { get; init; }
    public required DateTimeOffset ChangedAt { get; init; }

    /// <summary>The id of the question that resolves the effect manually; see <see cref="RunClient.AnswerAsync"/>.</summary>
    public string QuestionId => EffectState.QuestionOf(Key, Calls);
}

/// <summary>One record of a run's journal, for display and tools.</summary>
/// <param name="Seq">The sequence number, from 1 and without gaps.</param>
/// <param name="At">The database clock as the worker knew it.</param>
/// <param name="Kind"><c>intent</c>, <c>outcome</c>, <c>decision</c> or <c>signal</c>.</param>
/// <param name="StepId">The step.</param>
/// <param name="Attempt">Its attempt.</param>
/// <param name="Worker">The worker that wrote the record.</param>
/// <param name="Tool">The tool that was called, or the kind of a decision.</param>
/// <param name="Key">The effect's key.</param>
/// <param name="Status">The outcome of the call.</param>
/// <param name="Code">Reason code.</param>
/// <param name="Detail">A human-readable explanation.</param>
/// <param name="InputTokens">The input tokens of a model call.</param>
/// <param name="OutputTokens">The output tokens of a model call.</param>
/// <param name="CostMicroUsd">Its cost in millionths of a US dollar.</param>
public sealed record JournalLine(
    long Seq,
    DateTimeOffset At,
    string Kind,
    string StepId,
    int Attempt,
    string Worker,
    string? Tool,
    string? Key,
    string? Status,
    string? Code,
    string? Detail,
    long? InputTokens,
    long? OutputTokens,
    long? CostMicroUsd
);
