namespace Coordination.Workers;

/// <summary>Why a message to a run was refused.</summary>
public enum MessageRefusal
{
    /// <summary>No host has accepted such a run, or the sender's team may not send to it.</summary>
    UnknownRun,

    /// <summary>The run has ended or was rejected.</summary>
    RunEnded,

    /// <summary>The payload has more than 64 KB as JSON.</summary>
    TooLarge,

    /// <summary>The run would have more than 10,000 messages, or more than 16 MB of them.</summary>
    TooMany,

    /// <summary>The run has a message with this id and another name or payload.</summary>
    IdConflict,
}

/// <summary>A message to a run was refused, and nothing was stored.</summary>
public sealed class RunMessageException : InvalidOperationException
{
    /// <summary>Creates the exception, for example in a fake of your own.</summary>
    public RunMessageException(MessageRefusal cause, string message)
        : base(message) => Cause = cause;

    /// <summary>Why the message was refused.</summary>
    public MessageRefusal Cause { get; }
}
