namespace Coordination.Store;

/// <inheritdoc/>
internal sealed class CommitReservation(CommitRequest sender, Guid messageId) : EarlyReservation
{
    private int over;

    public override bool IsOpen => !sender.IsTaken;

    /// <summary>Checks whether the other request is in the sender's transaction.</summary>
    public bool IsWith(CommitRequest other) => sender.IsWith(other);

    /// <summary>Chains the handler's unit of work after its sender's. Returns false if it is too late.</summary>
    public bool TryJoin(CommitRequest request) => request.TryFollow(sender, messageId);

    public override void Leave()
    {
        if (Interlocked.Exchange(ref over, 1) == 0)
        {
            sender.Arrived();
        }
    }
}
