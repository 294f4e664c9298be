namespace Coordination.Workers;

/// <summary>The status of a conversation's turn.</summary>
public enum TurnStatus
{
    /// <summary>An earlier turn has not ended.</summary>
    Queued,

    /// <summary>All earlier turns have ended, and this one has not.</summary>
    Running,

    /// <summary>The agent has replied.</summary>
    Completed,

    /// <summary>The turn's run failed.</summary>
    Failed,

    /// <summary>The turn's run was cancelled.</summary>
    Cancelled,

    /// <summary>The deadline of the turn's run passed, or no host accepted its submission within 7 days.</summary>
    Expired,

    /// <summary>A host rejected the turn's submission, or an operator discarded it.</summary>
    Rejected,
}

/// <summary>One message of a conversation, and its reply. It outlives its run.</summary>
/// <typeparam name="TInput">The agent's input.</typeparam>
/// <typeparam name="TOutput">The agent's output.</typeparam>
public sealed class ConversationTurn<TInput, TOutput>
{
    /// <summary>The turn's position in the conversation, from 1 and without gaps.</summary>
    public required int Number { get; init; }

    /// <summary>The run that answers the message.</summary>
    public required Guid RunId { get; init; }

    /// <summary>The id that the sender gave the message.</summary>
    public required string MessageId { get; init; }

    /// <summary>Whether and how the turn has ended.</summary>
    public required TurnStatus Status { get; init; }

    /// <summary>The message.</summary>
    public required TInput Input { get; init; }

    /// <summary>The agent's output. It has the default value unless the turn has completed.</summary>
    public TOutput? Reply { get; init; }

    /// <summary>Says which member of <see cref="Reply"/> has its default value although the agent may have sent it under another name; null if none.</summary>
    public string? Warning { get; init; }

    /// <summary>When the message was stored.</summary>
    public required DateTimeOffset SentAt { get; init; }

    /// <summary>When the turn ended; null while it is queued or running.</summary>
    public DateTimeOffset? EndedAt { get; init; }
}
