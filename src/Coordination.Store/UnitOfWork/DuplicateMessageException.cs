using System.ComponentModel;

namespace Coordination.Persistence;

/// <summary>
/// Thrown when a unit of work is used although its message is a duplicate. Call <see cref="IUnitOfWork.BeginAsync"/> first; if it returns false,
/// call only <see cref="IUnitOfWork.CommitAsync"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DuplicateMessageException(InboxKey key)
    : Exception($"Message {key.MessageId} was already handled by consumer {key.ConsumerId}; the unit of work can only be committed.")
{
    public InboxKey Key { get; } = key;
}
