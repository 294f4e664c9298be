namespace Coordination.Workers;

/// <summary>What a message does if its conversation has turns that have not ended.</summary>
public enum WhenBusy
{
    /// <summary>It waits for them.</summary>
    Queue,

    /// <summary>It cancels them, and starts when they have ended. Their messages and acts stay in the history.</summary>
    Interrupt,

    /// <summary>It is not stored, and the sender gets a <see cref="ConversationException"/> with <see cref="ConversationRefusal.Busy"/>.</summary>
    Refuse,
}
