using System.ComponentModel;

namespace Coordination.Persistence;

/// <summary>A message as it is stored and sent. The body is opaque bytes and is never parsed again.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OutgoingMessage
{
    /// <summary>
    /// The largest body that is stored, in bytes: what the broker's <c>max_message_size</c> should be. A broker refuses a larger one by closing the
    /// channel, or never confirms it.
    /// </summary>
    public const int MaxBodyBytes = 1_048_576;

    public required Guid MessageId { get; init; }

    /// <summary>Transport address, for example <c>exchange:agent-refund</c>.</summary>
    public required string Destination { get; init; }

    /// <summary>The contract name and major version, such as <c>step.execute.v1</c>, or message URNs. Used for display and filtering.</summary>
    public required string MessageType { get; init; }

    public required string ContentType { get; init; }

    public required byte[] Body { get; init; }

    /// <summary>The transport headers, including those of the envelope.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = EmptyHeaders;

    public Guid? CorrelationId { get; init; }
    public Guid? ConversationId { get; init; }
    public Guid? InitiatorId { get; init; }
    public Guid? RequestId { get; init; }
    public string? SourceAddress { get; init; }
    public string? ResponseAddress { get; init; }
    public string? FaultAddress { get; init; }

    /// <summary>The group that the message belongs to, such as a run's id. Lists and filters use it.</summary>
    public Guid? GroupId { get; init; }

    /// <summary>
    /// Whether the message is sent in commit order with the other ordered messages of its <see cref="GroupId"/>. Only for producers that commit
    /// one at a time per group (a saga holds its row lock), and never for timers.
    /// </summary>
    public bool Ordered { get; init; }

    /// <summary>Whether the broker must route the message; if it cannot, the row stays pending with the reason. False for events without a declared subscriber.</summary>
    public bool Mandatory { get; init; } = true;

    /// <summary>Whether the message overtakes those waiting at its endpoint. For the few that must not be delayed, such as a cancellation.</summary>
    public bool Urgent { get; init; }

    /// <summary>Makes the message a timer, which is sent this long after the commit on the database's clock.</summary>
    public TimeSpan? Delay { get; init; }

    /// <summary>Handle for moving and cancelling a timer.</summary>
    public Guid? Token { get; init; }

    /// <summary>The time after which the message is dropped instead of sent.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    private static readonly IReadOnlyDictionary<string, string> EmptyHeaders = new Dictionary<string, string>(0);
}

/// <summary>An outbox row: a message with its sequence number and its count of failed deliveries.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OutboxRow
{
    /// <summary>Commit order within a group.</summary>
    public required long Id { get; init; }
    public required OutgoingMessage Message { get; init; }

    /// <summary>Failed deliveries so far (a broker that cannot be reached does not count).</summary>
    public int Attempts { get; init; }

    /// <summary>The role that wrote the row, as attested by the database, if it is not this process's role.</summary>
    internal string? Writer { get; init; }
}
