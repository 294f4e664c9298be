namespace Coordination.Store;

/// <summary>Lets local endpoints start handling a message before the sender commits. The handler's writes then join the sender's transaction,
/// and the message itself is never stored.</summary>
internal interface IEarlyHandOver
{
    /// <summary>Passes messages to endpoints that can start immediately. Never blocks and never throws.</summary>
    /// <param name="messages">The messages to be sent after the commit.</param>
    /// <param name="keep">Makes a reservation in the commit for a message's handler. Returns null if it is too late.</param>
    void Begin(IReadOnlyList<OutgoingMessage> messages, Func<Guid, EarlyReservation?> keep);
}
