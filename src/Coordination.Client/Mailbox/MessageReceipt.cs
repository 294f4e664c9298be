namespace Coordination.Workers;

/// <summary>Confirms that a run has a message. Send the message again to learn whether a step has read it since.</summary>
public sealed record MessageReceipt
{
    /// <summary>The message's id.</summary>
    public required string Id { get; init; }

    /// <summary>Whether the run had the message already, so that nothing was stored.</summary>
    public bool IsRepeat { get; init; }

    /// <summary>When a step read or skipped the message; null while it is unread.</summary>
    public DateTimeOffset? ReadAt { get; init; }

    /// <summary>Why a step skipped the message: its payload does not fit the type that the agent expects. Null otherwise.</summary>
    public string? Problem { get; init; }
}
