namespace Coordination.Workers;

/// <summary>Why a running attempt is asked to stop. The first cause counts.</summary>
internal enum StopCause
{
    None,

    /// <summary>Another worker may take over, so the attempt must write nothing more.</summary>
    LeaseLost,
    CancelRequested,
    TimedOut,

    /// <summary>This process is shutting down, and releases the claim.</summary>
    Shutdown,

    /// <summary>The attempt is suspended, and its agent keeps catching the signal instead of ending.</summary>
    Suspended,
}
