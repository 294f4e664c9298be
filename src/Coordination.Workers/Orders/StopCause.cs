namespace Coordination.Workers;

/// <summary>Why a running attempt is asked to stop. The first cause counts.</summary>
internal enum StopCause
{
    None,

    /// <summary>Somebody else may carry it out: nothing may be written any more.</summary>
    LeaseLost,
    CancelRequested,
    TimedOut,

    /// <summary>This process ends: the claim is handed back.</summary>
    Shutdown,

    /// <summary>The attempt is suspended, and its agent keeps catching the signal instead of ending.</summary>
    Suspended,
}
