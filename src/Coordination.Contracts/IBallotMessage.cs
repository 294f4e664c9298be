using System.ComponentModel;

namespace Coordination.Contracts;

/// <summary>A message that belongs to one ballot.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IBallotMessage
{
    /// <summary>The ballot's id. The sender that opens the ballot chooses it, and it serves as the idempotency key.</summary>
    Guid BallotId { get; }
}
