namespace Coordination.Store;

/// <summary>
/// A reservation in the sender's pending transaction for the writes of a local handler. The handler either joins in time or releases the
/// reservation, in which case the message is stored and delivered normally after the commit.
/// </summary>
internal abstract class EarlyReservation
{
    /// <summary>Whether the sender's commit has not started yet.</summary>
    public abstract bool IsOpen { get; }

    /// <summary>Releases the reservation, so that the commit no longer waits for it. Safe to call repeatedly.</summary>
    public abstract void Leave();
}
