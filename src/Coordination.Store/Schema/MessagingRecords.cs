using System.ComponentModel;

namespace Coordination.Persistence;

/// <summary>A handled message: the row exists, so its effects are committed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class InboxRecord
{
    /// <summary>The partition, a function of the message's id (<see cref="InboxBucket"/>). PostgreSQL only.</summary>
    public int Bucket { get; set; }
    public Guid ConsumerId { get; set; }
    public Guid MessageId { get; set; }
    public DateTimeOffset ReceivedAt { get; set; }
}

/// <summary>A pending message or a timer. They differ only in their due time.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OutboxRecord
{
    public long Id { get; set; }
    public Guid MessageId { get; set; }

    /// <summary>The time from which the sweep delivers the row. Grace period, lease and backoff all work by moving this time.</summary>
    public DateTimeOffset DueAt { get; set; }
    public DateTimeOffset CreatedAt { get; set; }

    /// <summary>Embedded mode: given to the in-memory transport, waiting for the receiver's commit.</summary>
    public DateTimeOffset? HandedOverAt { get; set; }
    public Guid? GroupId { get; set; }
    public bool Ordered { get; set; }

    /// <summary>Set for timers only.</summary>
    public Guid? Token { get; set; }
    public required string MessageType { get; set; }
    public required string Destination { get; set; }

    /// <summary>The last part of the destination, for example <c>agent-refund</c>.</summary>
    public required string Endpoint { get; set; }
    public required string ContentType { get; set; }
    public required byte[] Body { get; set; }

    /// <summary>Headers, correlation ids and addresses as JSON; null when there are none.</summary>
    public string? Meta { get; set; }
    public bool Mandatory { get; set; }
    public DateTimeOffset? ExpiresAt { get; set; }
    public int Attempts { get; set; }
    public string? LastError { get; set; }

    /// <summary>A bounded list of rejected deliveries as JSON, or null if there are none.</summary>
    public string? Failures { get; set; }
}

/// <summary>A message that could not be handled (<c>in</c>) or delivered (<c>out</c>).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DeadLetterRecord
{
    public long Id { get; set; }
    public required string Direction { get; set; }
    public required string Endpoint { get; set; }
    public required string Reason { get; set; }
    public required string Detail { get; set; }
    public DateTimeOffset ParkedAt { get; set; }
    public int Attempts { get; set; }
    public Guid MessageId { get; set; }
    public Guid? GroupId { get; set; }
    public required string MessageType { get; set; }
    public required string Destination { get; set; }
    public required string ContentType { get; set; }
    public required byte[] Body { get; set; }
    public string? Meta { get; set; }
    public bool Mandatory { get; set; }
    public DateTimeOffset? ExpiresAt { get; set; }

    /// <summary>One of <see cref="LetterState"/>. It is open until an operator resolves the dead letter.</summary>
    public string State { get; set; } = LetterState.Open;

    /// <summary>Failed attempts as JSON, a bounded number; null when none is known.</summary>
    public string? Failures { get; set; }

    /// <summary>The exception type of the last attempt in <see cref="Failures"/>. The database computes it, for grouping dead letters.</summary>
    public string? Error { get; private set; }

    /// <summary>The grouping key of similar failures, which the database computes from direction, endpoint, reason, message type and error.</summary>
    public string? Alike { get; private set; }

    /// <summary>The id of the dead letter that this one is an edited version of, or whose retry failed again.</summary>
    public long? Replaces { get; set; }
    public long? ReplacedBy { get; set; }
    public DateTimeOffset? SettledAt { get; set; }
    public string? SettledBy { get; set; }
    public string? SettledBecause { get; set; }
}

/// <summary>Counts the redeliveries of a message that was not settled.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RedeliveryRecord
{
    public Guid ConsumerId { get; set; }
    public Guid MessageId { get; set; }
    public int Count { get; set; }
    public DateTimeOffset At { get; set; }

    /// <summary>A bounded list of unfinished deliveries as JSON.</summary>
    public string? Failures { get; set; }
}
