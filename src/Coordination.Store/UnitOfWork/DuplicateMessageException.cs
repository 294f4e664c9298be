namespace Coordination.Persistence;

/// <summary>
/// Something was asked of a unit of work whose message was handled before. Call <see cref="IUnitOfWork.BeginAsync"/> first and, when it returns
/// false, only <see cref="IUnitOfWork.CommitAsync"/>.
/// </summary>
public sealed class DuplicateMessageException(InboxKey key)
    : Exception($"Message {key.MessageId} was already handled by consumer {key.ConsumerId}; the unit of work can only be committed.")
{
    public InboxKey Key { get; } = key;
}
