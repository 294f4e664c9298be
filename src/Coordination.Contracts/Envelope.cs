using System.ComponentModel;

namespace Coordination.Contracts;

/// <summary>The metadata that accompanies every body as transport headers: its sender, cause, correlation, lifetime and budget.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Envelope
{
    /// <summary>The id of this message, which is the same on every redelivery. In AMQP it is the <c>message-id</c> property.</summary>
    public required Guid MessageId { get; init; }

    /// <summary>The correlation id, which the initiator creates and every hop preserves. For a run, it is the run's id.</summary>
    public required Guid TransactionId { get; init; }

    /// <summary>The id of the message that caused this one. Absent in the first message.</summary>
    public Guid? CausationId { get; init; }

    /// <summary>Correlates an exchange of messages between two parties.</summary>
    public Guid? ConversationId { get; init; }

    public Guid? RunId { get; init; }
    public string? StepId { get; init; }

    /// <summary>The attempt number, from 1.</summary>
    public int? Attempt { get; init; }

    public required Sender Sender { get; init; }

    /// <summary>When the message was created, by the sender's clock. For display only.</summary>
    public required DateTimeOffset SentAt { get; init; }

    /// <summary>After this time, by the database clock, no receiver starts to process the message (EXPIRED).</summary>
    public DateTimeOffset? Deadline { get; init; }

    /// <summary>
    /// The remaining hops, from 0 to 32. Every message that this one causes has one less. A message with 0 is not processed (EXPIRED).
    /// </summary>
    public int HopsLeft { get; init; } = DefaultHops;

    /// <summary>The remaining budget. Absent: the message has no limit of its own.</summary>
    public Budget? Budget { get; init; }

    /// <summary>The W3C <c>traceparent</c> value.</summary>
    public string? TraceParent { get; init; }

    /// <summary>The W3C <c>tracestate</c> value.</summary>
    public string? TraceState { get; init; }

    /// <summary>The tenant that owns the work. A single-tenant installation uses <c>default</c>.</summary>
    public string Tenant { get; init; } = DefaultTenant;

    /// <summary>The hop limit of a new transaction.</summary>
    public const int DefaultHops = 32;

    /// <summary>The tenant of a single-tenant installation.</summary>
    public const string DefaultTenant = "default";
}

/// <summary>Identifies the sender of a message.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Sender
{
    /// <summary>The agent type or service, for example <c>refund</c>.</summary>
    public required string Type { get; init; }

    /// <summary>Identifies the sending process.</summary>
    public required string Instance { get; init; }

    /// <summary>The version of the sender's code.</summary>
    public required string Build { get; init; }
}

/// <summary>The remaining budget of this branch of the work.</summary>
public sealed record Budget
{
    /// <summary>The remaining model tokens, 0 or more.</summary>
    public long? Tokens { get; init; }

    /// <summary>The remaining amount in millionths of a US dollar, 0 or more.</summary>
    public long? CostMicroUsd { get; init; }

    /// <summary>The remaining levels of child runs, 0 or more.</summary>
    public int? Depth { get; init; }
}
