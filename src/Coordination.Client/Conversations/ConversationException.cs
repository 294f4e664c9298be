namespace Coordination.Workers;

/// <summary>Why a conversation refused a message.</summary>
public enum ConversationRefusal
{
    /// <summary>The conversation has 100 turns that have not ended. Send the message again later.</summary>
    Backlog,

    /// <summary>The conversation has a message with this id and another input.</summary>
    IdConflict,

    /// <summary>The conversation would have more than 7 different labels.</summary>
    TooManyLabels,

    /// <summary>The message was a turn of a conversation that has been deleted, and its run does not exist.</summary>
    Deleted,

    /// <summary>A message with this id was erased.</summary>
    Erased,

    /// <summary>A turn has not ended, and the sender chose <see cref="WhenBusy.Refuse"/>. The message can be sent again with the same id.</summary>
    Busy,
}

/// <summary>A conversation refused a message, and nothing was stored.</summary>
public sealed class ConversationException : InvalidOperationException
{
    /// <summary>Creates the exception, for example in a fake of your own.</summary>
    public ConversationException(ConversationRefusal cause, string message)
        : base(message) => Cause = cause;

    /// <summary>Why the message was refused.</summary>
    public ConversationRefusal Cause { get; }

    /// <summary>The number of the oldest turn that has not ended, if the cause is <see cref="ConversationRefusal.Busy"/>.</summary>
    public int? OpenTurn { get; init; }

    /// <summary>The run of <see cref="OpenTurn"/>.</summary>
    public Guid? OpenRunId { get; init; }
}
