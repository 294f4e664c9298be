using System.ComponentModel;
using System.Diagnostics;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Persistence;

/// <summary>A received message to be stored as a dead letter.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ParkedMessage
{
    /// <summary>The receiving endpoint, for example <c>agent-refund</c>. A retry is sent there again.</summary>
    public required string Endpoint { get; init; }

    /// <summary>One of the contracts' reason codes.</summary>
    public required string Reason { get; init; }

    /// <summary>A readable description of the problem. It never contains exception text from an agent.</summary>
    public required string Detail { get; init; }

    /// <summary>The message; <see cref="OutgoingMessage.Destination"/> is where a retry sends it.</summary>
    public required OutgoingMessage Message { get; init; }

    /// <summary>The number of attempts so far, if it exceeds what <see cref="Failures"/> records.</summary>
    public int Attempts { get; init; }

    /// <summary>The failed attempts of this delivery, oldest first. Those of earlier deliveries are added from the database.</summary>
    public IReadOnlyList<FreshFailure> Failures { get; init; } = [];
}

/// <summary>A failed attempt of the current delivery.</summary>
/// <param name="Number">Its number in this delivery, from 1.</param>
/// <param name="Code">One of the contracts' reason codes.</param>
/// <param name="Error">The exception type, or null if the failure was not in a handler's code.</param>
/// <param name="Text">A readable description of at most 500 characters, without control characters.</param>
/// <param name="Ago">The time since the failure, from which a timestamp on the database's clock is computed.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FreshFailure(int Number, string Code, string? Error, string? Text, TimeSpan Ago);

/// <summary>A stored failed attempt. It is for operators only and is never sent with a message.</summary>
public sealed record FailedAttempt
{
    /// <summary>The attempt's number across all deliveries of the message to its endpoint, from 1.</summary>
    public required int Number { get; init; }

    /// <summary>The time of the failure on the database's clock.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>One of the contracts' reason codes.</summary>
    public required string Code { get; init; }

    /// <summary>Type of the exception.</summary>
    public string? Error { get; init; }

    /// <summary>A readable description of at most 500 characters.</summary>
    public string? Text { get; init; }
}

/// <summary>The states of a dead letter.</summary>
public static class LetterState
{
    /// <summary>The dead letter is retained until an operator resolves it.</summary>
    public const string Open = "open";

    /// <summary>The message was sent again.</summary>
    public const string Retried = "retried";

    /// <summary>The message was discarded, and the reason is recorded.</summary>
    public const string Discarded = "discarded";

    /// <summary>Replaced by a version with another body.</summary>
    public const string Superseded = "superseded";
}

/// <summary>A parked message.</summary>
public sealed record DeadLetter
{
    public required long Id { get; init; }

    /// <summary><c>in</c> for a message that was received but not handled; <c>out</c> for one that was stored but not delivered.</summary>
    public required string Direction { get; init; }
    public required string Endpoint { get; init; }
    public required string Reason { get; init; }
    public required string Detail { get; init; }
    public required DateTimeOffset ParkedAt { get; init; }

    /// <summary>The total number of failed attempts, including those omitted from <see cref="Failures"/>.</summary>
    public required int Attempts { get; init; }
    public required OutgoingMessage Message { get; init; }

    /// <summary>One of <see cref="LetterState"/>.</summary>
    public required string State { get; init; }

    /// <summary>The first ten failed attempts and the last ten.</summary>
    public required IReadOnlyList<FailedAttempt> Failures { get; init; }

    /// <summary>The id of the dead letter that this one is an edited version of, or whose retry failed again.</summary>
    public long? Replaces { get; init; }
    public long? ReplacedBy { get; init; }

    /// <summary>When an operator resolved the dead letter, or null while it is open.</summary>
    public DateTimeOffset? SettledAt { get; init; }

    /// <summary>The operator who resolved the dead letter.</summary>
    public string? SettledBy { get; init; }

    /// <summary>Why it was discarded.</summary>
    public string? SettledBecause { get; init; }

    /// <summary>When an attempt failed for the first time.</summary>
    public DateTimeOffset FirstAt => Failures.Count == 0 ? ParkedAt : Failures[0].At;

    /// <summary>When an attempt failed for the last time.</summary>
    public DateTimeOffset LastAt => Failures.Count == 0 ? ParkedAt : Failures[^1].At;

    /// <summary>The trace it belongs to; null when it carries none.</summary>
    public string? TraceId =>
        ActivityContext.TryParse(Message.Headers.GetValueOrDefault(EnvelopeHeaders.TraceParent), null, out var trace)
            ? trace.TraceId.ToHexString()
            : null;
}

/// <summary>Selects dead letters. A null property matches all of them.</summary>
public sealed record LetterFilter
{
    public string? Reason { get; init; }

    /// <summary>The id of the run that the messages belong to.</summary>
    public Guid? GroupId { get; init; }

    /// <summary>Contract, for example <c>step.execute.v1</c>.</summary>
    public string? MessageType { get; init; }

    /// <summary>Whether to include resolved dead letters.</summary>
    public bool Settled { get; init; }
}

/// <summary>The result of editing a dead letter: the new version's id, or all validation problems of the new body.</summary>
public sealed record LetterEdit(long? NewId, IReadOnlyList<Problem> Problems);
